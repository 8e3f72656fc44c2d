# The nodes reload this file, so changing the log level restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sched.name" . }}-config
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "sched.labels" (list . "node") | nindent 4 }}
data:
  schedd.json: {{ pick .Values.settings "log-level" | toJson | quote }}
