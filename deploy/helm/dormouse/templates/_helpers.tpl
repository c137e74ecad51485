{{- define "dormouse.name" -}}
{{ ternary .Release.Name (printf "%s-dormouse" .Release.Name) (contains "dormouse" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "dormouse.secret" -}}
{{ .Values.existingSecret | default (include "dormouse.name" .) }}
{{- end }}

{{- define "dormouse.selector" -}}
app.kubernetes.io/name: dormouse
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "dormouse.labels" -}}
{{ include "dormouse.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "dormouse.image" -}}
{{ required "image.repository must be set to the repository to which you pushed the dormouse image" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* Returns "true" or an empty string. The value may be missing after helm upgrade --reuse-values. */}}
{{- define "dormouse.hasRoller" -}}
{{ if ne (toString .Values.updateStrategy) "RollingUpdate" }}true{{ end }}
{{- end }}

{{/* The defaults are here and not in values.yaml, which helm upgrade --reuse-values does not read. */}}
{{- define "dormouse.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- range $key, $value := .Values.podSecurityContext }}
{{- $_ := set $context $key $value }}
{{- if or (kindIs "invalid" $value) (eq (toString $value) "") }}{{ $_ = unset $context $key }}{{ end }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- define "dormouse.containerSecurityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* The pod label that names the pod's zone. Three nodes can do without it, because each of them holds all shards. */}}
{{- define "dormouse.zoneLabel" -}}
{{- if and (not .Values.zones.podLabel) (gt (int .Values.replicas) 3) (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) }}
{{- fail "zones.enabled with more than 3 replicas needs Kubernetes 1.35, which labels each pod with its zone; if something else adds such a label, set zones.podLabel to its name" }}
{{- end }}
{{- .Values.zones.podLabel | default "topology.kubernetes.io/zone" }}
{{- end }}

{{/*
The fields of a pod that spread the pods with the given labels over machines and zones.

An ordinary spread constraint compares a zone with the emptiest one, so a zone that is lost or cordoned keeps pods from
restarting in the others. With more minDomains than there are zones, maxSkew is simply a limit for each zone. That limit
is never lower than what a zone already has, because volumes cannot move.
*/}}
{{- define "dormouse.spreading" -}}
{{- $values := .chart.Values }}
{{- $labels := .labels }}
{{- $zones := ($values.zones).enabled }}
{{- if or $values.antiAffinityKey $zones -}}
affinity:
  podAntiAffinity:
    {{- with $values.antiAffinityKey }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: {{ . }}
        labelSelector: {matchLabels: {{ toJson $labels }}}
    {{- end }}
    {{- if $zones }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: topology.kubernetes.io/zone
          labelSelector: {matchLabels: {{ toJson $labels }}}
    {{- end }}
{{- end }}
{{- if $zones }}
{{- $limit := divf $values.replicas ($values.zones.count | default 3) | ceil | int }}
{{- $zoneLabel := include "dormouse.zoneLabel" .chart }}
{{- $counts := dict }}
{{- range (lookup "v1" "Pod" .chart.Release.Namespace "").items }}
{{- $own := .metadata.labels | default dict }}
{{- $zone := get $own $zoneLabel }}
{{- if and $zone (deepEqual (pick $own "app.kubernetes.io/name" "app.kubernetes.io/instance") $labels) }}
{{- $_ := set $counts $zone (add1 (get $counts $zone | default 0)) }}
{{- $limit = max $limit (get $counts $zone) }}
{{- end }}
{{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: {{ $limit }}
    {{- if gt (int $limit) 1 }}
    minDomains: 100
    {{- end }}
    whenUnsatisfiable: DoNotSchedule
    nodeTaintsPolicy: Ignore
    labelSelector: {matchLabels: {{ toJson $labels }}}
{{- end }}
{{- end }}

{{/* The items of a container's env that locate the S3 server. */}}
{{- define "dormouse.s3Environment" -}}
{{- with ((.Values.backup).s3).region }}
- {name: AWS_REGION, value: {{ . | quote }}}
{{- end }}
{{- with ((.Values.backup).s3).endpoint }}
- {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
{{- end }}
{{- if ((.Values.backup).s3).caSecret }}
- {name: AWS_CA_BUNDLE, value: /secrets/s3/ca.crt}
{{- end }}
{{- end }}

{{- define "dormouse.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.storage.size }}
{{- end }}

{{/* The settings that the chart controls. The first three pods are enough to find the cluster. */}}
{{- define "dormouse.settings" -}}
{{- $name := include "dormouse.name" . -}}
metrics: ":9783"
cluster-name: {{ $name }}
join:
  {{- range until 3 }}
  - {{ $name }}-{{ . }}.{{ $name }}-nodes:7946
  {{- end }}
{{- if and .Values.found (not (.Values.restore).inParts) }}
founder: {{ $name }}-0
{{- end }}
{{- /* A node offers each of its download listeners to devices, so unreachable listeners are turned off. An HTTP firmware-url means that they are reachable another way. */}}
{{- if not (or .Values.devices.httpDownloads (contains "http" (toString (index .Values.settings "firmware-url")))) }}
firmware-http: "off"
firmware-https: "off"
{{- end }}
{{- if (.Values.devices.tcp).coap }}
coap-tcp: ":5783"
{{- end }}
{{- if (.Values.devices.tcp).coaps }}
coaps-tcp: ":5784"
{{- end }}
seal-key-file: /secrets/cluster/seal.key
cluster-key-file: /secrets/cluster/cluster.key
cluster-ca: /secrets/cluster/ca.crt
cluster-cert: /secrets/cluster/tls.crt
cluster-key: /secrets/cluster/tls.key
# All pods of a StatefulSet mount the same Secret, so they share one certificate.
cluster-cert-names: "off"
{{- if .Values.tlsSecret }}
http-cert: /secrets/https/tls.crt
http-key: /secrets/https/tls.key
{{- end }}
{{- end }}
