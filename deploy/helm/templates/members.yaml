{{- if gt (int .Values.replicas) 1 -}}
# The member list is not in the pod template, so changing the replica count restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sched.name" . }}-members
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "sched.labels" (list . "node") | nindent 4 }}
  # The pods still need this ConfigMap after a rejected change to one replica.
  annotations: {argocd.argoproj.io/sync-options: PruneLast=true}
data:
  SCHED_MEMBER: {{ include "sched.members" . }}
  SCHED_BOOTSTRAP: {{ quote .Values.bootstrap }}
{{- end }}
