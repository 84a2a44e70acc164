{{- /* Signs checkpoints of the collector's files and copies the files to the backup volume. */ -}}
{{- $export := (.Values.logging | default dict).export | default dict }}
{{- if $export.enabled }}
{{- range $name := list "logsClaim" "backupClaim" "keySecret" }}
{{- if not (index $export $name) }}{{ fail (printf "logging.export.%s must be set" $name) }}{{ end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorum-log-export
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
data:
  export.json: |
    {{ dict "logs" "/logs" "backup" "/backup" "keyFile" "/etc/quorum/seal/seal.key" "retentionDays" (int $export.retentionDays) | toJson }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: quorum-log-export
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  schedule: {{ $export.schedule | quote }}
  # Concurrent Jobs would write the same manifest.
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3000
      template:
        metadata:
          {{- /* The operator's own nodeSelector is omitted, because this pod must run where its volumes are. */}}
          {{- $pod := include "quorum-operator.pod" (dict "root" . "own" (pick .Values "tolerations" "imagePullSecrets") "selector" (dict "app.kubernetes.io/name" "quorum-log-export")) | fromJson }}
          {{- toYaml $pod.metadata | nindent 10 }}
        spec:
          {{- with $pod.spec }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10003
            runAsGroup: 10003
            fsGroup: 10003
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: log-export
              image: {{ .Values.images.sidecar | quote }}
              imagePullPolicy: {{ .Values.imagePullPolicy }}
              command: [/usr/local/bin/node, /app/main.mjs, log-export, --config, /etc/quorum/export/export.json]
              resources:
                requests: {cpu: 50m, memory: 96Mi}
                limits: {memory: 192Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - {name: logs, mountPath: /logs, readOnly: true}
                - {name: backup, mountPath: /backup}
                - {name: configuration, mountPath: /etc/quorum/export, readOnly: true}
                - {name: key, mountPath: /etc/quorum/seal, readOnly: true}
          volumes:
            - name: logs
              persistentVolumeClaim: {claimName: {{ $export.logsClaim }}, readOnly: true}
            - name: backup
              persistentVolumeClaim: {claimName: {{ $export.backupClaim }}}
            - name: configuration
              configMap: {name: quorum-log-export}
            - name: key
              secret: {secretName: {{ $export.keySecret }}, defaultMode: 288}
{{- end }}
