# See docs/mesh/xds.md. values.schema.json validates these values.

enabled: true  # for a parent chart's `condition`; this chart does not read it

# Objects are named after the release. Only one Gantry chart in a parent chart can keep that name.
nameOverride: ""  # names them RELEASE-NAME
fullnameOverride: ""  # names them exactly so
commonLabels: {}  # for every object and pod

image:
  repository: gantry
  tag: ""  # default: the chart's appVersion
  digest: ""  # sha256:...; takes precedence over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Replicas share no state. Each polls the name servers for the topics that its proxies use.
replicas: 2

# The name servers of one cluster, as host:port;host:port. Routes call this cluster `default`.
nameServers: ""

# Or several clusters, and routes between them (docs/mesh/proxy-routing.md). Changes apply without a restart.
clusters: []
#  - {name: blue, nameServers: "ns1.blue:9876;ns2.blue:9876"}
#  - {name: green, nameServers: "ns1.green:9876"}
routes: []
#  - name: canary
#    match: {topic: {prefix: orders-}}
#    to: [{cluster: blue, weight: 90}, {cluster: green, weight: 10}]

port: 18000  # gRPC, for proxies
admin:
  port: 18001  # health checks, metrics and the list of proxies; read-only, without authentication

pollInterval: 1s
connectionsMax: 10000

# TLS for proxies. Renewed certificates apply without a restart.
tls:
  secretName: ""  # a Secret with tls.crt and tls.key
  requireClientCertificate: false  # mTLS, verified with ca.crt of the same Secret

# TLS to name servers and brokers.
upstreamTls:
  enabled: false
  caConfigMapName: ""  # a ConfigMap with ca.crt; default: the image's public CAs
  secretName: ""  # a Secret with the client's tls.crt and tls.key

# Lets cert-manager issue and renew the certificates, and turns TLS on. See docs/charts.md.
certManager:
  enabled: false
  issuerRef: {}  # name, kind and group; default: a new CA for this release alone
  dnsNames: []  # additional host names or IP addresses
  duration: ""  # such as 2160h; default: cert-manager's

clusterDomain: cluster.local  # for the names in certificates

serviceAccount:
  create: true  # false: use the existing account `name`
  name: ""  # default: the name of the other objects
  annotations: {}

# A replica uses at most one core.
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 1Gi

podDisruptionBudget:
  enabled: true  # applies with more than one replica
  maxUnavailable: 1

# `sidecar` or `ambient`, if the pods are in an Istio mesh: opens what that mode needs. See docs/mesh/istio.md.
istio: ""

networkPolicy:
  enabled: true
  # Which proxies may connect, as NetworkPolicy peers. Empty: anyone.
  clients: []
  #  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
  #  - ipBlock: {cidr: 10.0.5.0/24}
  metricsNamespaces: []  # namespaces that may use the admin port, besides the release's own
  rocketmqPorts: []  # of name servers and brokers, such as [9876, 10911]; empty: the pods may connect to any port

serviceMonitor:
  enabled: false  # needs the Prometheus operator
  interval: 15s
  honorLabels: false  # true keeps a metric's own labels where the target has the same ones
  labels: {}

# The alerts in alerts.yaml, for the Prometheus operator. See docs/monitoring/alerts.md.
prometheusRule:
  enabled: false
  labels: {}
  selector: ""  # label matchers for this release's series, such as job="gantry"; default: those of the ServiceMonitor
  disabled: []  # names of alerts to leave out

openshift: false # true leaves runAsUser, runAsGroup and fsGroup to the platform
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []  # default: spread over nodes where possible
priorityClassName: ""
terminationGracePeriodSeconds: 15
log:
  level: info # debug, info, warn or error
  format: text # or json
extraArgs: []  # see `gantry xds --help`
