image:
  # Required. The repository to which you pushed the image built from deploy/docker/Dockerfile.
  repository: ""
  # If empty, the chart's appVersion is used.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of nodes, at least 3. Drain and remove a node before you lower this number
# (docs/kubernetes.md).
replicas: 3

# If true, pod 0 creates a new cluster when it has no data and no other pod responds.
# Set this to false once the cluster is running.
found: true

# How the pods are restarted after helm upgrade (docs/kubernetes.md).
# OnDelete: the chart's roller, a small pod that needs a Role, restarts the pods one at a time.
#   It never restarts a node while another node is down.
# RollingUpdate: Kubernetes restarts the pods, and no Role is needed. Kubernetes may restart a node
#   while another node is down, which makes the cluster unavailable.
updateStrategy: OnDelete

# A CronJob that backs up the cluster (docs/kubernetes.md). It exists only if there is a destination.
backup:
  # s3://BUCKET/PREFIX/, or a directory on the volume claim that claim names.
  destination: ""
  claim: ""
  schedule: "0 2 * * *"
  timeZone: Etc/UTC
  # The number of backups to keep, or 0 to keep all.
  keep: 14
  # A backup that has not finished after this time fails, so that the next one can start.
  deadlineSeconds: 82800
  # Further flags of dormouse backup, such as --s3-addressing.
  flags: []
  # The name of a Secret whose key "token" holds an API token with the permission backup:create.
  # If empty, it is the name of the StatefulSet followed by -backup.
  tokenSecret: ""
  # The URL of the API, and the name of a Secret whose ca.crt is trusted in addition to the public CAs.
  # If empty, the Job uses the chart's Service and the cluster's CA.
  api: ""
  caSecret: ""
  # If empty, the Job requests 256 MiB of memory, and is limited to 512 MiB.
  resources: {}
  # Access to S3, for backups and restores.
  s3:
    # The name of a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    existingSecret: ""
    region: ""
    # The URL of a server other than Amazon's.
    endpoint: ""
    # The name of a Secret whose ca.crt is the private CA of that server.
    caSecret: ""
    # virtual puts the bucket into the host name, and path into the path. If empty, the endpoint decides.
    addressing: ""
    # If true, the Jobs use the role of their service account or of their machine instead of a Secret.
    roleCredentials: false
    serviceAccountName: ""

# With a destination, a CronJob keeps the readings as Parquet files (docs/archive.md). The values mean the same as
# those of backup, whose values api, caSecret and s3 apply here too. The token needs the permissions platform:admin
# and data:read. If tokenSecret is empty, it is the name of the StatefulSet followed by -archive.
archive:
  destination: ""
  claim: ""
  schedule: "0 1 * * *"
  timeZone: Etc/UTC
  deadlineSeconds: 82800
  flags: []
  tokenSecret: ""
  resources: {}

# With enabled=true, helm install does not start any node. Instead, it runs a Job that restores
# a backup into the volume of pod 0 (docs/kubernetes.md).
restore:
  enabled: false
  # If true, each pod's volume gets one part of the backup, so that none needs room for all data.
  # This needs source or claim. Leave it set afterwards, because it also turns off found.
  inParts: false
  # A backup in S3, such as s3://BUCKET/PREFIX/. The values in backup.s3 give access to it.
  source: ""
  # The volume claim that holds the backup, and the path of the backup's file or directory on it.
  # If source and claim are empty, the Job reads the backup from standard input.
  claim: ""
  path: ""
  # Flags of dormouse restore, such as --drop-sessions or --keep-tokens.
  flags: []

# Settings for the nodes' YAML configuration file, such as public-host or accept-unknown
# (see dormouse flags).
settings: {}

# The name of a Secret with admin-password, seal.key, cluster.key, ca.crt, tls.crt and tls.key.
# If empty, helm install creates the Secret. You must set this value with tools that use
# helm template, such as Argo CD, because they would otherwise generate new keys each time.
existingSecret: ""

# The name of a Secret of type kubernetes.io/tls for HTTPS.
# If empty, each node uses a self-signed certificate.
tlsSecret: ""

# Further environment variables, sources of variables, volumes and mounts for the nodes, in the
# syntax of a Kubernetes pod. Use them for secrets such as the mail password (docs/kubernetes.md).
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# The Service for devices. It preserves the devices' source addresses.
devices:
  type: LoadBalancer
  annotations: {}
  # Adds the TCP ports from which devices pull firmware over HTTP and HTTPS.
  # The load balancer must then support UDP and TCP on one address. Without these ports, devices
  # pull over CoAP. With NodePort, settings.firmware-url must contain the ports that devices connect to.
  httpDownloads: false
  # CoAP over TCP. Either listener adds a second Service for devices, of the same type.
  tcp:
    # TCP port 5783, without encryption.
    coap: false
    # TCP port 5784, with TLS. The devices need certificates.
    coaps: false
    annotations: {}

# The Service for the web interface and the API.
web:
  type: ClusterIP
  annotations: {}

# How long a pod keeps serving after it is removed from the Services, so that the load balancer
# has time to notice. The node then hands its shards over to other nodes and stops.
drainSeconds: 30

storage:
  # Kubernetes does not let helm upgrade change this by itself; see "Enlarging the volumes" in docs/kubernetes.md.
  size: 20Gi
  # If empty, the default storage class is used. Use SSDs, because every write waits for an fsync.
  className: ""

# The node sizes its caches according to the memory limit. The limit includes the worker
# processes for decoder scripts.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

zones:
  # Spreads the pods evenly over the availability zones, and tells each node its zone, so that
  # a cluster in three zones survives the loss of one zone (docs/kubernetes.md).
  enabled: false
  # The number of zones. No zone gets more than its share of the pods.
  count: 3
  # The pod label that names the pod's zone. If empty, the chart uses topology.kubernetes.io/zone,
  # which Kubernetes 1.35 and later adds to each pod.
  podLabel: ""

# The pods are spread so that no two run on Kubernetes nodes with the same value of this label.
# An empty value removes this restriction, which is suitable only for testing.
antiAffinityKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
podAnnotations: {}

# Changes the pods' security context, in which runAsUser, runAsGroup and fsGroup are 65532.
# "" removes a field. OpenShift needs {runAsUser: "", runAsGroup: "", fsGroup: ""}.
podSecurityContext: {}

# Creates a PodMonitor for the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}
