{{- if .Values.backup.enabled }}
{{- $labels := include "sched.labels" (list . "backup") -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "sched.name" . }}-backup
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600 # A pod that never starts must not block all later backups.
      template:
        metadata:
          labels: {{- $labels | nindent 12 }}
        spec:
          {{- include "sched.pod" .Values | nindent 10 }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              image: {{ include "sched.image" . }}
              command: [/usr/bin/schedctl, backup, /backups, --keep, {{ quote .Values.backup.keep }}]
              {{- include "sched.container" . | nindent 14 }}
              env: {{- include "sched.clientEnv" . | nindent 16 }}
              resources: {{- toYaml .Values.backup.resources | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: secrets, mountPath: /etc/sched, readOnly: true}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
            {{- include "sched.clientVolume" (list . .Values.backup.tokenSecret) | nindent 12 }}
{{- end }}
