# See docs/installation/kubernetes.md. The release name is the name of the cluster and the prefix of every object.

image:
  # Built from deploy/docker/Dockerfile. Its PostgreSQL major version must match the data in existing volumes.
  repository: quorate
  # Default: the chart's appVersion with PostgreSQL 18, such as 0.2.0-pg18.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Number of data nodes. Change it with helm upgrade, not with kubectl scale.
replicas: 3
# Durability policy, such as majority, { at_least: 2 } or { zones: 2 }. See docs/concepts/durability.md.
# It is commented out because Helm warns when a map replaces a string.
# policy: majority

postgres:
  # PostgreSQL parameters. Each upgrade validates and stores them as the cluster-wide settings, which replaces changes
  # made with quorate config. The sidecars restart PostgreSQL node by node where required.
  settings: {}
  hba:
    - hostssl all all all scram-sha-256
  # Lines of pg_ident.conf.
  ident: []

# Further keys of quorate.yaml, such as { timings: { detect: 3s } }. See docs/reference/configuration.md.
config: {}

# Kubernetes does not allow changing these after the installation. To grow the volumes, edit their claims.
storage:
  size: 10Gi
  # Default: the cluster's default storage class.
  className: ""

superuser:
  # Secret with the key password. Default: RELEASE-superuser is generated.
  existingSecret: ""

# A database and its owner, created if they do not exist.
app:
  enabled: true
  database: app
  username: app
  # Secret with the key password. Default: RELEASE-app is generated, with a connection URI.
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
  prometheusRule: false
  labels: {}

# For the data nodes. Set no CPU limit: a throttled sidecar misses heartbeats.
resources:
  requests: { cpu: 250m, memory: 512Mi }
nodeSelector: {}
affinity: {}
# For the data nodes and the Jobs.
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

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
