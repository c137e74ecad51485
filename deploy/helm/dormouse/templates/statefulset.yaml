{{- $name := include "dormouse.name" . -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $founding := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "dormouse.yaml" "" | contains "founder:" }}
{{- if and $running $founding (not .Values.found) (not (dig "status" "readyReplicas" 0 $running)) }}
{{- fail "no pod is ready, so the cluster may not have been created yet: set found=false only after the pods are ready" }}
{{- end }}
{{- /*
With Parallel pods, Kubernetes' default strategy deletes the highest pod even while another is down,
and ignores the disruption budget. With OnDelete, the roller replaces the pods.

Kubernetes fills in rollingUpdate for its default, and rejects that field together with OnDelete. A null
removes it, but not in Helm 4's server-side apply, which removes only fields that it has set itself.
So there the upgrade to OnDelete applies the StatefulSet twice: first with a partition that restarts no pod.
*/}}
{{- $strategies := list (dict) }}
{{- if include "dormouse.hasRoller" . }}
{{- $strategies = list (dict "type" "OnDelete" "rollingUpdate" nil) }}
{{- range dig "metadata" "managedFields" list $running }}
{{- if and (eq .operation "Apply") $running.spec.updateStrategy.rollingUpdate }}
{{- $strategies = list (dict "type" "RollingUpdate" "rollingUpdate" (dict "partition" $.Values.replicas)) (dict "type" "OnDelete") }}
{{- end }}
{{- end }}
{{- end }}
{{- if not (.Values.restore).enabled }}
{{- range $strategy := $strategies }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "dormouse.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # Pods must start in parallel, because after an outage a pod becomes ready only when a majority is running.
  podManagementPolicy: Parallel
  {{- with $strategy }}
  updateStrategy: {{- toYaml . | nindent 4 }}
  {{- end }}
  # How long an upgrade waits after a pod becomes ready, so that load balancers use it again.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "dormouse.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "dormouse.labels" . | nindent 8 }}
      annotations:
        checksum/settings: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
      automountServiceAccountToken: false
      # Service links are variables such as DORMOUSE_PORT, which the node would read as settings.
      enableServiceLinks: false
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      {{- include "dormouse.spreading" (dict "chart" . "labels" (include "dormouse.selector" . | fromYaml)) | nindent 6 }}
      securityContext: {{- include "dormouse.podSecurityContext" . | nindent 8 }}
      containers:
        - name: dormouse
          image: {{ include "dormouse.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: DORMOUSE_NODE
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: DORMOUSE_CLUSTER
              value: "[$(POD_IP)]:7946" # the brackets work for both IPv4 and IPv6
            - name: DORMOUSE_CONFIG
              value: /config/dormouse.yaml
            - name: DORMOUSE_ADMIN_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ include "dormouse.secret" . }}, key: admin-password}}
            {{- if (.Values.zones).enabled }}
            - name: DORMOUSE_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ include "dormouse.zoneLabel" . }}']"}}
            {{- end }}
            {{- range .Values.extraEnv }}
            {{- $variable := deepCopy . }}
            {{- /* Kubernetes accepts only strings, but Helm reads off as a Boolean and 100 as a number. */}}
            {{- if not (or (kindIs "invalid" .value) (kindIs "string" .value)) }}
            {{- $_ := set $variable "value" (toJson .value) }}
            {{- end }}
            - {{ toJson $variable }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: coap, containerPort: 5783, protocol: UDP}
            - {name: coaps, containerPort: 5784, protocol: UDP}
            - {name: bootstrap-coap, containerPort: 5683, protocol: UDP}
            - {name: bootstrap-coaps, containerPort: 5684, protocol: UDP}
            - {name: firmware-http, containerPort: 8773, protocol: TCP}
            - {name: firmware-https, containerPort: 8774, protocol: TCP}
            - {name: https, containerPort: 8443, protocol: TCP}
            - {name: metrics, containerPort: 9783, protocol: TCP}
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            # Like /servez, this check passes while only some shards have a leader, so the Services keep their endpoints.
            # Unlike /servez, it waits until the node has caught up, on which the disruption budget relies.
            httpGet: {path: "/readyz?partial=true", port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
          lifecycle:
            preStop:
              sleep: {seconds: {{ .Values.drainSeconds }}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- include "dormouse.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /config, readOnly: true}
            - {name: cluster, mountPath: /secrets/cluster, readOnly: true}
            {{- if .Values.tlsSecret }}
            - {name: https, mountPath: /secrets/https, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: {{ $name }}}
        - name: cluster
          secret: {secretName: {{ include "dormouse.secret" . }}, defaultMode: 0440}
        {{- with .Values.tlsSecret }}
        - name: https
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "dormouse.claim" . | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
