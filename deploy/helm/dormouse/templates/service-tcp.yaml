{{- /*
These ports have the same numbers as the UDP ports. They need a Service of their own, and are not listed as container
ports, because a client-side patch identifies a port by its number alone and would confuse them during an upgrade.
*/}}
{{- $tcp := .Values.devices.tcp | default dict }}
{{- if or $tcp.coap $tcp.coaps }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dormouse.name" . }}-tcp
  labels: {{- include "dormouse.labels" . | nindent 4 }}
  annotations: {{- toYaml ($tcp.annotations | default dict) | nindent 4 }}
spec:
  type: {{ .Values.devices.type }}
  # This policy preserves the devices' source addresses.
  externalTrafficPolicy: Local
  selector: {{- include "dormouse.selector" . | nindent 4 }}
  ports:
    {{- if $tcp.coap }}
    - {name: coap-tcp, port: 5783, protocol: TCP}
    {{- end }}
    {{- if $tcp.coaps }}
    - {name: coaps-tcp, port: 5784, protocol: TCP}
    {{- end }}
{{- end }}
