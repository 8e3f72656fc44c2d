{{- if and .Values.maintenance.enabled .Values.restore.file }}
{{- fail "restore.file is set, and maintenance.enabled is true. Remove the maintenance values." }}
{{- end }}
{{- with .Values.maintenance }}
{{- if .command }}
{{- $name := include "sched.name" $ }}
{{- $labels := include "sched.labels" (list $ "maintenance") }}

{{- /* A command that stayed in the values would run again in the next maintenance. */}}
{{- if not .enabled }}
{{- fail (printf "maintenance.command is '%s', but maintenance.enabled is false. Clear the command." .command) }}
{{- end }}
{{- if not (regexMatch (printf "^%s-[0-%d]$" $name (sub $.Values.replicas 1)) .node) }}
{{- fail (printf "maintenance.node is '%s'. Set it to a node's pod, such as %s-0." .node $name) }}
{{- end }}
{{- if lookup "v1" "Pod" $.Release.Namespace .node }}
{{- fail (printf "The pod %s still exists. Set only maintenance.enabled, and wait until it is gone." .node) }}
{{- end -}}

# A Job cannot be changed, so its name depends on the node and the command.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-maintenance-{{ print .node .command | sha256sum | trunc 5 }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "sched.pod" $.Values | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: maintenance
          image: {{ include "sched.image" $ }}
          command: [/usr/bin/schedd, {{ splitList " " .command | join ", " }}, --data-dir, /data]
          {{- include "sched.container" $ | nindent 10 }}
          resources: {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ .node }}}}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
{{- end }}
{{- end }}
