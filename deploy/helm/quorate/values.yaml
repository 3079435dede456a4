# See docs/installation/kubernetes.md.

# The name of the cluster and the prefix of every object. Default: the release name. It cannot be changed later.
fullnameOverride: ""

image:
  # Built from deploy/docker/Dockerfile. It must have the PostgreSQL major version of the data in existing volumes. To
  # change that version, see docs/operations/major-upgrade.md#kubernetes-and-docker
  repository: quorate
  # Default: VERSION-pg18, where VERSION is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
  # Extensions that the image must contain, such as [vector, postgis]. An image that lacks one is refused before any pod
  # is replaced. Add their packages with the build argument EXTRA_PACKAGES: docs/operations/parameters.md#extensions
  extensions: []

# Number of data nodes. Change it with helm upgrade, not with kubectl scale. A single node tolerates no failure.
replicas: 3
# Consent to lowering replicas to 1, which leaves one copy of the data. Remove it afterwards.
shrinkToSingleNode: false
# Stops all pods and keeps the volumes.
hibernate: false
# Durability policy, such as majority, { at_least: 2 } or { zones: 2 }. See docs/concepts/durability.md.
# It is commented out because Helm warns when a map replaces a string.
# policy: majority

postgres:
  # PostgreSQL parameters. Each upgrade validates and stores them as the cluster-wide settings, which replaces changes
  # made with quorate config. The sidecars restart PostgreSQL node by node where required.
  settings: {}
  # Lines of pg_hba.conf. The chart adds rules only for quorate_pooler: docs/installation/kubernetes.md#restricting-access
  hba:
    - hostssl all all all scram-sha-256
  # Lines of pg_ident.conf.
  ident: []

services:
  rw:
    # Merged into the spec of the Service, such as { type: LoadBalancer }.
    spec: {}
    annotations: {}
    # Finds the primary by a pod label. This needs no permission to write EndpointSlices, but follows a failover slowly.
    selector: false
  ro:
    spec: {}
    annotations: {}

# A standby that has yet to receive more WAL than this is not ready, and leaves RELEASE-ro. Replay lag does not count.
readinessMaxLag: 16MB

# Keeps a cancelled or terminated commit waiting for its quorum. Only false disables the guard, and a failover can then
# lose such a commit. A change restarts PostgreSQL node by node. See docs/connecting/connection-strings.md#commit-guard.
commitGuard: null

# Further keys of quorate.yaml, such as { timings: { detect: 3s } }. See docs/reference/configuration.md.
config: {}

storage:
  # The size with which volumes are created. A restore keeps a second copy of the data on each volume, and so does
  # quorate backup verify on one.
  size: 10Gi
  # Grows existing and later volumes to this size, without a restart: docs/installation/kubernetes.md#growing-the-volumes
  expandTo: ""
  # Default: the cluster's default storage class.
  className: ""

# WAL archiving and scheduled backups with pgBackRest. See docs/operations/backup.md. Set one of s3, existingClaim and
# configSecret. Adding or changing a Secret name or the claim replaces the pods.
backup: {}
  # s3:
  #   bucket: backups
  #   region: eu-central-1
  #   path: /production
  #   # For a service other than AWS. It must offer TLS.
  #   endpoint: s3.example.com:9000
  #   uriStyle: path
  #   # Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Omit it for an IAM role with web identity.
  #   existingSecret: backup-keys
  #   # Secret with the key ca.crt, or caConfigMap. Default: the public CAs.
  #   caSecret: backup-ca
  #
  # # A ReadWriteMany claim. A pod cannot start while this volume is unavailable.
  # existingClaim: backups
  #
  # # Secret with the key pgbackrest.conf, for other storage. All its keys are files in /run/quorate/backup.
  # configSecret: backup-config
  #
  # # Secret with the key passphrase, which encrypts the repository. Keep a copy outside the Kubernetes cluster.
  # passphraseSecret: backup-passphrase
  # # Default: the release name. Releases that share a repository need different stanzas.
  # stanza: shop
  # # Cron expressions in UTC, or off. verify tests a restore, and needs space for a second copy in storage.size.
  # schedule: { full: "0 2 * * 0", incremental: "0 2 * * 1-6", verify: off }
  # retention: { full: 4 }
  # # Options of pgbackrest.conf. They are stored in a ConfigMap, so secrets are rejected.
  # options: { compress-type: zst, process-max: 2 }
  # # Builds new and lagging replicas from the repository.
  # replicas: true
  # # A second repository, with the keys above except stanza and replicas. See docs/operations/backup.md#two-backup-repositories.
  # second:
  #   s3: { bucket: offsite, region: eu-west-1, existingSecret: offsite-keys }
  #   retention: { full: 12 }

# Another cluster's repository, which is only read. The new pods wait for quorate restore to copy that cluster.
# The keys are those of backup, without schedule, retention, replicas and second. stanza is required.
restoreFrom: {}

# SQL for each DATABASE or ROLE@DATABASE, which runs on a copy before it accepts connections. It is stored in a ConfigMap.
# A list runs in its order. In a map, the entries without a role run first. See docs/operations/staging.md. Example:
#   - shop: drop server billing cascade
#   - shop_owner@shop: update customers set email = id || '@example.com'
masking:

# Set it to reinstall a lost release from backup: the new pods wait for quorate restore. Remove it afterwards.
waitForRestore: false

# For the data nodes, such as { eks.amazonaws.com/role-arn: ARN }.
serviceAccountAnnotations: {}

superuser:
  # Secret with the key password. Default: RELEASE-superuser is generated.
  existingSecret: ""

# A database and its owner, created if they do not exist. Each upgrade applies the password in the Secret.
app:
  enabled: true
  database: app
  username: app
  # Secret with the key password. Default: RELEASE-app is generated, with connection strings.
  existingSecret: ""

# By default, the chart creates a CA and renews the certificates. Otherwise all certificates must come from one CA.
tls:
  # Secret with ca.crt, tls.crt and tls.key, for the URI quorate://RELEASE/nodes.
  existingSecret: ""
  certManager:
    # An issuer that fills in ca.crt, such as { name: my-ca, kind: ClusterIssuer }.
    issuerRef: {}
  # Further DNS names for the certificates of PostgreSQL and PgBouncer.
  dnsNames: []

# HTTPS for health checks and metrics on port 8008. See docs/security/tls.md#https-on-the-health-port.
https:
  # disabled, optional or required. A change replaces no pod.
  mode: disabled
  # Secret with tls.crt and tls.key. Default: the node's certificate. Adding or changing the name replaces the pods.
  existingSecret: ""

# While fewer Kubernetes nodes than this are schedulable, a member stays pending rather than share a node. Use 3 in
# production: otherwise a drain can leave two members on one node.
minNodes: 1

zones:
  # Each node reports the label topology.kubernetes.io/zone of its Kubernetes node.
  report: true
  # Creates a ClusterRole that may get nodes. Not needed where Kubernetes copies that label to pods.
  clusterRole: true
  # Leaves a pod pending rather than spread the pods unevenly over zones. Implied by a policy that uses zones.
  required: false

# A member that votes and stores recent WAL, but no data. Use it with an even number of replicas.
witness:
  enabled: false
  storageSize: 6Gi
  # Like storage.expandTo.
  storageExpandTo: ""
  # Secret like tls.existingSecret, for the URI quorate://RELEASE/node/RELEASE-witness-0.
  existingTlsSecret: ""
  resources:
    requests: { cpu: 50m, memory: 128Mi }
  nodeSelector: {}
  tolerations: []
  affinity: {}

# PgBouncer in transaction mode, behind the Service RELEASE-pooler.
pooler:
  # 0 disables the pooler.
  replicas: 2
  # How long a stopping pod waits for its clients to disconnect. Keep the lifetime of client connections below this.
  drainSeconds: 300
  # How long clients wait for a leader before they get errors. Raise it for a major upgrade with a longer downtime.
  holdSeconds: 60
  # Parameters of pgbouncer.ini.
  settings:
    max_client_conn: 1000
    default_pool_size: 20
  # Secret like tls.existingSecret, for the URI quorate://RELEASE/pooler.
  existingTlsSecret: ""
  # Secret with the keys password and userlist.txt, for the role quorate_pooler. Default: generated.
  existingAuthSecret: ""
  # Merged into the spec of the Service, such as { type: LoadBalancer } or { trafficDistribution: PreferClose }.
  serviceSpec: {}
  serviceAnnotations: {}
  resources:
    requests: { cpu: 50m, memory: 32Mi }
  extraContainers: []
  agentResources:
    requests: { cpu: 20m, memory: 96Mi }
  nodeSelector: {}
  tolerations: []
  affinity: {}

podDisruptionBudget:
  enabled: true
  # Default: the number of members that the policy needs for commits and for a failover.
  minAvailable: null

# These require the Prometheus Operator.
monitoring:
  podMonitor: false
  # How the PodMonitor verifies HTTPS. Default: the name RELEASE.NAMESPACE.svc, and ca.crt in the certificate's Secret.
  tlsConfig: {}
  # Further endpoints of the PodMonitor, such as [{ port: exporter }].
  extraEndpoints: []
  prometheusRule: false
  labels: {}

# For the data nodes. Set no CPU limit: a throttled sidecar misses heartbeats.
resources:
  requests: { cpu: 250m, memory: 512Mi }
nodeSelector: {}
affinity: {}
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
# Such as a metrics exporter, which reaches PostgreSQL at localhost:5432. A pod is ready only while all containers are.
extraContainers: []

# For all Jobs and helm test.
jobs:
  # Default: requests of 100m and 96Mi, limits of 1 CPU and 256Mi. The trial start has the data nodes' memory limit.
  resources: {}
  # Default for these two: those of the data nodes.
  nodeSelector: {}
  tolerations: []
  affinity: {}
  podLabels: {}
  podAnnotations: {}
  # Omits the trial start of PostgreSQL and PgBouncer before a change. Set it if that needs one of extraVolumes that does
  # not exist yet, or that only one pod can mount.
  skipTrialStart: false
  # With your own postgres.hba, the setup Job may exec in the data pods to use the Unix socket. This omits that
  # permission. Your rules must then admit postgres from the Job's pod to the database postgres.
  skipExec: false

# For the data nodes, the witness and the poolers.
podAnnotations: {}
podLabels: {}
priorityClassName: ""

# Any UID works, but keep it once the volumes have data. On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  # Always would change the owner of every data file at each start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
