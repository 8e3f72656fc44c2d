{{- if .Values.prometheusRule.enabled }}
{{- $labels := include "sched.labels" (list . "node") -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "sched.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (fromYaml $labels) .Values.prometheusRule.labels | toYaml | nindent 4 }}
{{- /* alerts.yml is a symbolic link to deploy/alerts.yml. 'helm package' stores the file itself. */}}
spec:
  groups: {{- (.Files.Get "alerts.yml" | fromYaml).groups | required "alerts.yml has no rules." | toYaml | nindent 4 }}
{{- end }}
