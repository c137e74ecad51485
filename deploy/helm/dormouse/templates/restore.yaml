{{- if (.Values.restore).enabled }}
{{- if .Release.IsUpgrade }}
{{- fail "a restore creates a new cluster: use restore.enabled=true only with helm install, and set it to false in the next upgrade" }}
{{- end }}
{{- $name := include "dormouse.name" . }}
{{- $claim := .Values.restore.claim }}
{{- $source := .Values.restore.source }}
{{- $inParts := .Values.restore.inParts }}
{{- $s3 := and $source (.Values.backup).s3 | default dict }}
{{- if and $claim $source }}
{{- fail "set either restore.source or restore.claim, but not both" }}
{{- else if $claim }}
{{- $source = printf "/backup/%s" .Values.restore.path }}
{{- else if and $inParts (not $source) }}
{{- fail "restore.inParts needs restore.source or restore.claim, because a part cannot be read from standard input" }}
{{- end }}
{{- if (.Values.zones).enabled }}
{{- $_ := include "dormouse.zoneLabel" . }}{{/* It fails now if the nodes could not start after the restore. */}}
{{- end }}
{{- $podLabels := dict "app.kubernetes.io/name" "dormouse-restore" "app.kubernetes.io/instance" .Release.Name }}
{{- range $pod := until (and $inParts .Values.replicas | default 1 | int) }}
{{- with $ }}
---
# The StatefulSet finds this claim by its name, and gives it to the pod with the same number.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-{{ $pod }}
  labels: {{- include "dormouse.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec: {{- include "dormouse.claim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ if $inParts }}{{ $name }}-part-{{ add1 $pod }}{{ else }}{{ $name }}-restore{{ end }}
  labels: {{- include "dormouse.labels" . | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    # The pod has another app.kubernetes.io/name, so that no Service selects it.
    metadata:
      labels: {{- toYaml $podLabels | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- with $s3.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      {{- /* A volume may be tied to the machine or zone of its first pod, so the Jobs are spread like the nodes. */}}
      {{- if $inParts }}
      {{- include "dormouse.spreading" (dict "chart" . "labels" $podLabels) | nindent 6 }}
      {{- end }}
      securityContext: {{- include "dormouse.podSecurityContext" . | nindent 8 }}
      containers:
        - name: restore
          image: {{ include "dormouse.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - restore
            - {{ $source | default "-" | quote }}
            - --data=/data
            - --seal-key-file=/secrets/cluster/seal.key
            {{- if $inParts }}
            - --part={{ add1 $pod }}/{{ .Values.replicas }}
            {{- end }}
            {{- if $s3.roleCredentials }}
            - --s3-role-credentials
            {{- end }}
            {{- with $s3.addressing }}
            - --s3-addressing={{ . }}
            {{- end }}
            {{- range .Values.restore.flags }}
            - {{ quote . }}
            {{- end }}
          {{- with and $s3 (include "dormouse.s3Environment" .) }}
          env: {{- trim . | nindent 12 }}
          {{- end }}
          {{- with $s3.existingSecret }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          {{- if not $source }}
          # The input stays open until the first kubectl attach ends.
          stdin: true
          stdinOnce: true
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "dormouse.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: cluster, mountPath: /secrets/cluster, readOnly: true}
            {{- if $claim }}
            - {name: backup, mountPath: /backup, readOnly: true}
            {{- end }}
            {{- if $s3.caSecret }}
            - {name: s3-ca, mountPath: /secrets/s3, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $name }}-{{ $pod }}}
        - name: tmp
          emptyDir: {}
        - name: cluster
          secret: {secretName: {{ include "dormouse.secret" . }}, defaultMode: 0440}
        {{- with $s3.caSecret }}
        - name: s3-ca
          secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with $claim }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ . }}, readOnly: true}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
