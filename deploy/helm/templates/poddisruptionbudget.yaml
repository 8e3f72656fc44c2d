{{- $labels := include "sched.labels" (list . "node") -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "sched.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: {{ .Values.unhealthyPodEvictionPolicy }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
