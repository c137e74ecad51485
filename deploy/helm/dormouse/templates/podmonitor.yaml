{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "dormouse.name" . }}
  labels: {{- merge (include "dormouse.labels" . | fromYaml) .Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "dormouse.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        # The name of a pod survives its restart; its address does not.
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
