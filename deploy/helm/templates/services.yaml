{{- $labels := include "sched.labels" (list . "node") -}}
# The address for clients and workers. It leads to the nodes that have caught up.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sched.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: api, port: 7070, targetPort: api}
---
# Each node has a DNS name before it is ready, because nodes must find each other to elect a leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sched.name" . }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: api, port: 7070}
    - {name: raft, port: 7071}
    - {name: peer, port: 7072}
