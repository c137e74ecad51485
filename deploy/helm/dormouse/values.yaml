image:
  # Required: where you pushed the image of deploy/docker/Dockerfile.
  repository: ""
  # Empty: the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# At least 3. Drain and remove a node before you lower it (docs/kubernetes.md).
replicas: 3

# Pod 0 founds the cluster if it has no data and no other pod answers.
# Set this to false once the cluster runs.
found: true

# Who restarts the pods after helm upgrade (docs/kubernetes.md).
# OnDelete: the chart's roller, a small pod with a Role. It never takes a second node.
# RollingUpdate: Kubernetes, even while a node is down, which stops the cluster. It needs no Role.
updateStrategy: OnDelete

# helm install with enabled=true starts no node, but a Job that restores a backup into the
# volume of pod 0 (docs/kubernetes.md).
restore:
  enabled: false
  # A volume claim with the backup, and its file or directory there. No claim: standard input.
  claim: ""
  path: ""
  # Flags of dormouse restore, such as --drop-sessions.
  flags: []

# Keys of the node's YAML file, such as public-host or accept-unknown (dormouse --help).
settings: {}

# A Secret with admin-password, seal.key, cluster.key, ca.crt, tls.crt and tls.key.
# Empty: helm install makes one. Tools that use helm template, such as Argo CD, must set
# this: they would make new keys each time.
existingSecret: ""

# A Secret of type kubernetes.io/tls for HTTPS. Empty: each node signs its own certificate.
tlsSecret: ""

# The Service for devices. It keeps their source addresses.
devices:
  type: LoadBalancer
  annotations: {}
  # Adds the TCP ports from which devices pull firmware over HTTP and HTTPS.
  # The load balancer must then support UDP and TCP on one address. Without them, devices pull
  # over CoAP. With NodePort, settings.firmware-url must name the ports that devices see.
  httpDownloads: false

# The Service for the web interface and the API.
web:
  type: ClusterIP
  annotations: {}

# How long a pod keeps serving after it left the Services. The load balancer needs this time
# to notice. Then the node hands its shards over and stops.
drainSeconds: 30

storage:
  size: 20Gi
  # Empty: the default class. Every write waits for an fsync, so take SSDs.
  className: ""

# The node sizes its caches by the memory limit. The workers for decoder scripts count too.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

# No two pods run where this node label is the same. Empty allows it, for trials.
antiAffinityKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
podAnnotations: {}

# Changes the pods' security context, in which runAsUser, runAsGroup and fsGroup are 65532.
# "" removes a field. OpenShift needs {runAsUser: "", runAsGroup: "", fsGroup: ""}.
podSecurityContext: {}

# For the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}
