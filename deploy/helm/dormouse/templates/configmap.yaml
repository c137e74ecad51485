apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dormouse.name" . }}
  labels: {{- include "dormouse.labels" . | nindent 4 }}
data:
  dormouse.yaml: |
    {{- mergeOverwrite (include "dormouse.settings" . | fromYaml) .Values.settings | toYaml | nindent 4 }}
