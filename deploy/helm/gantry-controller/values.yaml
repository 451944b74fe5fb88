# Every value is described here and checked by values.schema.json.

enabled: true # for a parent chart's `condition`; this chart does not read it

# Objects are named after the release. Only one Gantry chart in a parent chart can keep that name.
nameOverride: "" # names them RELEASE-NAME
fullnameOverride: "" # names them exactly so
commonLabels: {} # for every object and pod

image:
  repository: gantry
  tag: "" # the chart's appVersion
  digest: "" # sha256:...; takes precedence over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The founding members of the group; 3 survive the loss of one, 5 of two. Not to be changed later by this value: members are
# added and removed by `gantry controller members` (docs/failover/controller-maintenance.md).
replicas: 3

# Nodes of other groups are refused. Not to be changed later.
group: gantry-controller

# For brokers, clients and the other controllers.
port: 9878

# Page, /metrics, /healthz, /readyz; without a password.
http:
  port: 9880

# The end of the DNS names of Services.
clusterDomain: cluster.local

# Of the log: a few hundred MiB at 10,000 sets. Each write is synced: the quicker the disk's fsync, the quicker the group.
storage:
  size: 2Gi
  className: "" # the cluster's default

# TLS between controllers, and beside plain for clients. A Secret with tls.crt, tls.key and ca.crt; the certificate is for the
# names *.RELEASE-peers.NAMESPACE.svc.CLUSTERDOMAIN, for servers and for clients.
tls:
  secretName: ""
  required: false # close plain connections of clients

# A Secret with the keys accessKey and secretKey: who signs with them is an operator, and nobody else changes settings and members.
operator:
  secretName: ""

# A Secret with the keys accessKey and secretKey: the user that the controllers sign with if the brokers check ACL.
# See docs/failover/controller-security.md.
brokerUser:
  secretName: ""

# More of the configuration file (docs/failover/controller.md), as YAML: tuneBrokers, spreadBrokers, uncleanElection, configBlackList, ...
config: {}

# Controllers on nodes of their own: required, or preferred for clusters with fewer nodes than replicas.
antiAffinity: required

# Lets cert-manager issue and renew the certificates, and turns TLS on. See docs/charts.md.
certManager:
  enabled: false
  issuerRef: {} # name, kind and group; default: a new CA for this release alone. Every certificate of the CA is an operator.
  dnsNames: [] # additional host names or IP addresses
  duration: "" # such as 2160h; default: cert-manager's

serviceAccount:
  create: true # false: use the existing account `name`
  name: "" # default: the name of the other objects
  annotations: {}

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 512Mi

# One at a time, so that a majority stays.
podDisruptionBudget:
  enabled: true # only with more than one
  maxUnavailable: 1

# `sidecar` or `ambient`, if the pods are in an Istio mesh: opens what that mode needs. See docs/mesh/istio.md.
istio: ""

networkPolicy:
  enabled: true
  # Who may reach `port` besides the controllers: brokers and operators, as NetworkPolicy peers. Empty: anyone.
  clients: []
  #  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: rocketmq}}
  #  - ipBlock: {cidr: 10.0.5.0/24}
  # Namespaces that may scrape metrics and read the page, beside the release's own; empty: all.
  metricsNamespaces: []
  # The ports of the brokers and of their name servers, anywhere. If both lists are empty, the pods may connect to any
  # port. If only one is, it stands for the usual port: 10911 or 9876.
  brokerPorts: []
  nameServerPorts: []

serviceMonitor:
  enabled: false # needs the CRD of the Prometheus operator
  interval: 15s
  honorLabels: false # true keeps a metric's own labels where the target has the same ones
  labels: {}

# The alerts in alerts.yaml, for the Prometheus operator. See docs/monitoring/alerts.md.
prometheusRule:
  enabled: false
  labels: {}
  selector: "" # label matchers for this release's series, such as job="gantry"; default: those of the ServiceMonitor
  disabled: [] # names of alerts to leave out

openshift: false # true leaves runAsUser, runAsGroup and fsGroup to the platform
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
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
topologySpreadConstraints: [] # default: spread over zones where possible
priorityClassName: ""
# On SIGTERM a leader hands its leadership over first, which takes a second at most.
terminationGracePeriodSeconds: 30
log:
  level: info # debug, info, warn or error
  format: text # or json
extraArgs: []
