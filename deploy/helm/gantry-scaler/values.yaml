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

# KEDA polls one of the replicas. With two, a restart or a drain causes no gap.
replicas: 2

# Also runs a scaler on each node, and connects KEDA to the one on its own node. Otherwise KEDA waits for about 16 minutes
# if the node of its scaler is lost. A nodeSelector, tolerations or affinity must cover every node that KEDA may run on.
nodeLocal: false
nodeLocalPods:
  # Copies the nodeSelector, node affinity and tolerations of KEDA's operator, where this chart's own are empty.
  # Run `helm upgrade` again after you change those of KEDA.
  followKeda: true
  # Replaces resources.requests. With zeros, the pods also fit on nodes whose CPU or memory is fully requested.
  requests: {cpu: "0", memory: "0"}
  # true: an upgrade starts each new pod beside the old one, and `helm --wait` fails unless every node has room.
  # false: it restarts all pods at once, and Helm 3 does not wait for them. With Helm 4, omit --wait.
  surge: false

# Runs a broker, workers with a delay target, and a load, all from Gantry's image. KEDA must be installed first.
demo:
  enabled: false

# The external scaler that KEDA calls (scalerAddress: gantry-scaler.NAMESPACE:6000).
grpc:
  port: 6000
  tls:
    secretName: "" # of type kubernetes.io/tls (tls.crt, tls.key); empty: plain text
    requireClientCertificate: false # then the Secret also has ca.crt, and KEDA shows a certificate of that authority

# A ClusterTriggerAuthentication with KEDA's certificates for this scaler, which `gantry init` in the scaler refers to.
# It turns TLS on, and reads the Secret NAME-client-tls in networkPolicy.kedaNamespace. KEDA must be installed first.
kedaAuthentication:
  enabled: false
  # Without certManager, Helm creates that Secret and the scaler's, valid for ten years. false: you create both.
  generateCertificates: true

# ScaledObjects to observe without KEDA: the scaler reports the size that it would choose, and changes nothing.
# For example, --set-file observe.shop=scaledobject.yaml. See docs/autoscaling/observe.md.
observe: {}

# The scaler's own series for Prometheus.
metrics:
  enabled: true
  port: 9090

# A Prometheus exporter of a whole RocketMQ cluster (docs/monitoring/exporter.md), a Deployment of its own; one release a cluster.
exporter:
  enabled: false
  nameServers: "" # host:port;host:port
  credentialsSecretName: "" # a Secret with the keys accessKey and secretKey
  tls: false
  port: 5557
  interval: 15s
  names: all # gantry: clean names; well-known: those of the Apache exporter; all: both
  extraArgs: [] # "--message-sizes", "--no-client-details", ...: gantry exporter --help
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 512Mi

# The page of scaled objects; it reads ScaledObjects and HPAs at the API server.
page:
  enabled: true
  port: 8090

# Kubernetes Events on ScaledObjects: invalid options, unknown readings, and the arithmetic of each change of size
# (docs/autoscaling/operations.md). Whoever installs the chart must be allowed to grant `create` on events.
events:
  enabled: false

# Keeps what delay targets have learned about a bottleneck in the ConfigMap NAME-state, so that it survives a restart.
# The scaler may write only that ConfigMap. It needs one of `page`, `events`, `observe` and `metricsApi`.
state:
  enabled: true

# The metrics API for clusters with the HPA alone (docs/autoscaling/metrics-api.md). Off beside KEDA, which owns external.metrics.k8s.io. The
# clusters whose lag it tells are in `config`: metricsApi.clusters.
metricsApi:
  enabled: false
  port: 6443
  external: true # serve external.metrics.k8s.io
  custom: true # serve custom.metrics.k8s.io
  tls:
    secretName: "" # required without certManager: for gantry-scaler.NAMESPACE.svc
    caBundle: "" # base64 of the authority that issued it; required without certManager

# false: neither the scaler nor the exporter requests a RocketMQ consumer's status. See docs/monitoring/requests.md.
consumerReports: true

# The configuration file (docs/autoscaling/scaler.md), as YAML.
config: {}

# Credentials of RocketMQ clusters that a trigger refers to by name. Secrets with the keys accessKey, secretKey and
# nameServers, which a trigger may name with them, and optionally namespaces: who may use the name. A changed Secret is
# taken over without a restart. For Kafka and Prometheus, the keys are the trigger's authentication parameters (sasl,
# username, password, ...) and addresses, the servers they may be sent to.
credentials: []
#  - name: orders-cluster
#    secretName: rocketmq-orders

# A certificate authority for brokers with TLS: a ConfigMap with the key ca.crt. Empty: the image's public authorities.
brokerCa:
  configMapName: ""

# Lets cert-manager issue and renew the certificates, and turns TLS on. See docs/charts.md.
certManager:
  enabled: false
  issuerRef: {} # name, kind and group; default: a new CA for this release alone
  dnsNames: [] # additional host names or IP addresses
  duration: "" # such as 2160h; default: cert-manager's

clusterDomain: cluster.local # for the names in certificates

rbac:
  create: true # the roles and bindings that `page`, `events`, `state`, `observe` and `metricsApi` need

serviceAccount:
  create: true # false: use the existing account `name`
  name: "" # default: the name of the other objects
  annotations: {}

# The memory limit decides how many Kafka and RocketMQ users are served: docs/autoscaling/scaler.md#memory.
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 256Mi
# true: Helm reads the namespace's LimitRanges and quotas, and moves every pod's CPU and memory into their bounds. Where
# they demand a limit and give no default, it is 500m or 256Mi. `helm template` cannot read them, and changes nothing.
fitResources: true

podDisruptionBudget:
  enabled: true # only with more than one copy
  maxUnavailable: 1

# `sidecar` or `ambient`, if the pods are in an Istio mesh: opens what that mode needs. See docs/mesh/istio.md.
istio: ""

networkPolicy:
  enabled: true
  # Who may call the scaler: pods of KEDA's operator. "": Helm looks up where KEDA runs, and assumes keda if it cannot.
  kedaNamespace: ""
  # Namespaces that may scrape metrics; empty: all.
  metricsNamespaces: []
  # false: the pods may connect to any port. true: only to the ports below, and those of the servers in these values.
  # auto: true if sourcePorts or a source's allowedAddresses in `config` is set.
  restrictEgress: auto
  # Ports of name servers and brokers, anywhere.
  rocketmqPorts: [9876, 10909, 10911]
  # Ports of other trigger sources: Kafka brokers, OAuth token endpoints, Prometheus, and pods that are scraped.
  sourcePorts: []
  # Ports of the API server behind its Service, for page, events and metricsApi. On minikube it is 8443.
  apiServerPorts: [443, 6443]

serviceMonitor:
  enabled: false # needs the CRD of the Prometheus operator
  interval: 15s
  honorLabels: false # true keeps the workload's namespace in the label `namespace`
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
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# These four apply to the exporter too.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: [] # default: spread over nodes where possible
priorityClassName: ""
terminationGracePeriodSeconds: 30
log:
  level: info # debug, info, warn or error
  format: text # or json
extraArgs: []
