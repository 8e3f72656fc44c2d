from django.apps import AppConfig


class SchedConfig(AppConfig):
    name = "schedclient.django"
    label = "schedclient"
