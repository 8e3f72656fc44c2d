"""Add this package to INSTALLED_APPS for ``manage.py sched_worker``. See docs/develop/django.md."""
