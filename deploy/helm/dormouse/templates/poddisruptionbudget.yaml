apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dormouse.name" . }}
  labels: {{- include "dormouse.labels" . | nindent 4 }}
spec:
  # A shard has three replicas and needs two, however many nodes there are.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "dormouse.selector" . | nindent 6 }}
