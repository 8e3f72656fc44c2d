{{/* The prefix of all names. A node's name is its pod's name, so it must never change. */}}
{{- define "sched.name" -}}
{{- $name := contains "sched" .Release.Name | ternary .Release.Name (printf "%s-sched" .Release.Name) -}}
{{- if gt (len $name) 45 -}}
{{- fail (printf "The name '%s' has %d characters; the limit is 45. Use a shorter release name." $name (len $name)) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* The labels of a component, which are also its selector. Takes the root context and the component's name. */}}
{{- define "sched.labels" -}}
app.kubernetes.io/name: sched
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "sched.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{/* The host name for clients. */}}
{{- define "sched.host" -}}
{{ include "sched.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The domain of the nodes. A pod can resolve its own full name at once, but a shorter name only through DNS. */}}
{{- define "sched.domain" -}}
{{ include "sched.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "sched.members" -}}
{{- range $ordinal := until (int .Values.replicas) -}}
{{- $node := printf "%s-%d" (include "sched.name" $) $ordinal -}}
{{ if $ordinal }},{{ end }}{{ $node }}={{ $node }}.{{ include "sched.domain" $ }}:7071:7072
{{- end -}}
{{- end }}

{{/*
The fields that all pods share. Takes the values. Service links are off because their variables would start with SCHED_.
*/}}
{{- define "sched.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .podSecurityContext | nindent 2 }}
{{- with .image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "sched.container" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "sched.clientEnv" -}}
- {name: SCHED_ENDPOINTS, value: "https://{{ include "sched.host" . }}:7070"}
- {name: SCHED_CA_FILE, value: /etc/sched/ca.pem}
- {name: SCHED_TOKEN_FILE, value: /etc/sched/token}
{{- end }}

{{/* The volume for /etc/sched in a client. Takes the root context and the name of the API token's Secret. */}}
{{- define "sched.clientVolume" -}}
- name: secrets
  projected:
    defaultMode: 288 # 0440
    sources:
      - secret: {name: {{ (first .).Values.secrets.ca | quote }}, items: [{key: ca.pem, path: ca.pem}]}
      - secret: {name: {{ last . | quote }}, items: [{key: token, path: token}]}
{{- end }}

{{- define "sched.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .Values.storage.size }}}}
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
