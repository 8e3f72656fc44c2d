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
    - port: api
      scheme: https
      path: /metrics
      interval: {{ quote .Values.podMonitor.interval }}
      authorization:
        credentials: {name: {{ quote .Values.podMonitor.tokenSecret }}, key: token}
      tlsConfig:
        serverName: {{ include "sched.host" . | quote }}
        ca:
          secret: {name: {{ quote .Values.secrets.ca }}, key: ca.pem}
{{- end }}
