{{- if .Values.podMonitor.enabled }}
{{- $labels := include "sched.labels" (list . "node") -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "sched.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (fromYaml $labels) .Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  podMetricsEndpoints:
    - {port: http, path: /metrics, interval: {{ quote .Values.podMonitor.interval }}}
{{- end }}
