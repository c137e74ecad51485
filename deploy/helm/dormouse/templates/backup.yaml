{{- /* The CronJobs of dormouse backup and dormouse archive. Both reach the API and S3 with the values below backup. */}}
{{- range $job := list "backup" "archive" }}
{{- $own := index $.Values $job | default dict }}
{{- with and $own.destination (not ($.Values.restore).enabled) $ }}
{{- $name := include "dormouse.name" . }}
{{- $backup := .Values.backup | default dict }}
{{- $toS3 := hasPrefix "s3://" $own.destination }}
{{- if eq $toS3 (not (empty $own.claim)) }}
{{- fail (printf "%s.destination must be either s3://BUCKET/PREFIX/ without %s.claim, or a directory on the volume that %s.claim names" $job $job $job) }}
{{- end }}
{{- /* With another app.kubernetes.io/name, neither the Services nor the disruption budget select the pod. */}}
{{- $labels := merge (dict "app.kubernetes.io/name" (printf "dormouse-%s" $job)) (include "dormouse.labels" . | fromYaml) }}
{{- /* The defaults are repeated here, because helm upgrade --reuse-values does not read values.yaml. */}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  # The name of a CronJob can have at most 52 characters.
  name: {{ $name | trunc (sub 51 (len $job) | int) | trimSuffix "-" }}-{{ $job }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  schedule: {{ $own.schedule | default (ternary "0 2 * * *" "0 1 * * *" (eq $job "backup")) | quote }}
  timeZone: {{ $own.timeZone | default "Etc/UTC" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The command can fail after it has saved a backup, so further attempts could displace older backups.
      backoffLimit: 0
      # A pod that cannot start would otherwise hold back all later backups. An interrupted backup is continued by the next one.
      activeDeadlineSeconds: {{ $own.deadlineSeconds | default 82800 | int }}
      template:
        metadata:
          labels: {{- toYaml $labels | nindent 12 }}
          annotations: {{- toYaml .Values.podAnnotations | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- with ($backup.s3).serviceAccountName }}
          serviceAccountName: {{ . | quote }}
          {{- end }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 12 }}
          nodeSelector: {{- toYaml .Values.nodeSelector | nindent 12 }}
          tolerations: {{- toYaml .Values.tolerations | nindent 12 }}
          securityContext: {{- include "dormouse.podSecurityContext" . | nindent 12 }}
          containers:
            - name: {{ $job }}
              image: {{ include "dormouse.image" . }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              args:
                - {{ $job }}
                - {{ ternary $own.destination (printf "/%s%s/" $job (printf "/%s" $own.destination | clean | trimSuffix "/")) $toS3 | quote }}
                {{- if eq $job "backup" }}
                - --keep={{ dig "keep" 14 $backup | int }}
                {{- end }}
                {{- if and $toS3 ($backup.s3).roleCredentials }}
                - --s3-role-credentials
                {{- end }}
                {{- with and $toS3 ($backup.s3).addressing }}
                - --s3-addressing={{ . }}
                {{- end }}
                {{- range $own.flags }}
                - {{ quote . }}
                {{- end }}
              env:
                # A node shows its cluster certificate to a client that asks for the cluster's name.
                - name: DORMOUSE_API
                  value: {{ $backup.api | default (printf "https://%s" $name) | quote }}
                - name: DORMOUSE_CA
                  value: /secrets/cluster/ca.crt
                - name: DORMOUSE_TOKEN
                  valueFrom:
                    secretKeyRef:
                      name: {{ $own.tokenSecret | default (printf "%s-%s" $name $job) | quote }}
                      key: token
                {{- include "dormouse.s3Environment" . | nindent 16 }}
              {{- with ($backup.s3).existingSecret }}
              envFrom:
                - secretRef: {name: {{ . | quote }}}
              {{- end }}
              resources: {{- $own.resources | default (dict "requests" (dict "cpu" "100m" "memory" "256Mi") "limits" (dict "memory" "512Mi")) | toYaml | nindent 16 }}
              securityContext: {{- include "dormouse.containerSecurityContext" . | nindent 16 }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: ca, mountPath: /secrets/cluster, readOnly: true}
                {{- if $own.claim }}
                - {name: backup, mountPath: "/{{ $job }}"}
                {{- end }}
                {{- if ($backup.s3).caSecret }}
                - {name: s3-ca, mountPath: /secrets/s3, readOnly: true}
                {{- end }}
          volumes:
            - name: tmp
              emptyDir: {}
            # The pod gets none of the Secret's keys, so it cannot decrypt the backups.
            - name: ca
              secret:
                secretName: {{ $backup.caSecret | default (include "dormouse.secret" .) | quote }}
                items: [{key: ca.crt, path: ca.crt}]
            {{- with $own.claim }}
            - name: backup
              persistentVolumeClaim: {claimName: {{ . | quote }}}
            {{- end }}
            {{- with ($backup.s3).caSecret }}
            - name: s3-ca
              secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
            {{- end }}
{{- end }}
{{- end }}
