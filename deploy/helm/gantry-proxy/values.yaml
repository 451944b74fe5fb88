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

# Copies share nothing, and a client whose copy goes comes to another. Clients that are connected stay where they are: a copy
# that is added gets those that come later.
replicas: 2

# The cluster behind the proxy: host:port;host:port. Routes call it `default`.
nameServers: ""

# Several clusters instead, and what goes where (docs/mesh/proxy-routing.md). Lists, because their order counts. Running proxies take a change over
# within a minute or two, without a restart. One with an error is not used: `gantry_proxy_config_valid` is 0 then, and the log says why.
# A pod that starts with it ends at once.
clusters: []
#  - name: blue
#    nameServers: ns1.blue:9876;ns2.blue:9876
#  - name: green
#    nameServers: ns1.green:9876
routes: []
#  - name: canary
#    match: {topic: {prefix: orders-}}
#    to:
#      - {cluster: blue, weight: 90}
#      - {cluster: green, weight: 10}

# An xDS control plane in place of nameServers, clusters and routes (docs/mesh/xds.md). The node ID is the pod's name.
xds:
  servers: "" # host:port;host:port
  tls:
    enabled: false
    caConfigMapName: "" # a ConfigMap with the key ca.crt; empty: the image's CA certificates
    secretName: "" # tls.crt and tls.key, for mTLS
    caFromSecret: false # take the CA certificate from that Secret's ca.crt, as cert-manager writes it

# Clients' name server, and their broker.
port: 8080

# RocketMQ 5's gRPC clients. Put further --grpc-* options into extraArgs.
grpc:
  port: 0 # such as 8081; 0: off
  secretName: "" # with ACL: a Secret whose key `credentials` has ACCESS_KEY:SECRET_KEY lines; all clients must then sign
  lease: "" # how long a push consumer's message stays invisible after each renewal; default: 1m
  holdMax: "" # how long it is renewed; default: 3h
  clientTimeout: "" # silence after which a client's messages are released; default: 50s

# Checks all clients against the ACL 2.0 users and policies that the brokers store. Without it, the proxy does not
# start before brokers that store users and do not check them, unless extraArgs has --acl=false.
acl:
  enabled: false
  secretName: "" # for brokers that authenticate: a Secret whose key `credentials` has a super user's ACCESS_KEY:SECRET_KEY
  # With `istio: sidecar`: the ACL user of each workload, in place of keys. All other clients are denied.
  identities: {}
  #  spiffe://cluster.local/ns/shop/sa/billing: billing

# A dedicated port per broker, for clients whose requests name no broker: Go, Python, mqadmin, Java 5.0.0 and older Java 4.x.
brokerPorts: {}
#  broker-a: 8081
# FROM-TO: a port for every broker that the proxy discovers. Allow two ports per broker. "": none.
# auto: 19700-19763 with a ClusterIP Service, unless you set advertise or brokerPorts, or their flags in extraArgs.
# It adds no ports to a Service that Helm finds without them, because a rollback would then fail sends for 30 s.
brokerPortRange: auto

# What clients are told in the brokers' place, host:port. Empty: the Service's name, by which a client whose pod has gone comes to another
# at once. (The proxy by itself tells its pod's address, which a client would try in vain until it asks for routes again, every 30 s.)
# Clients outside of the cluster need the load balancer's address here, with brokerPorts as they are. All clients of a release are told the
# same: where those inside cannot reach it, they need a release of their own.
advertise: ""

service:
  type: ClusterIP # or LoadBalancer, for clients outside of the cluster
  externalTrafficPolicy: Cluster # of a load balancer. Local: routes by source, and the access log, see the clients' own addresses
  annotations: {}

# For operators: the page, metrics, and the request to take no new clients. Reading needs no password, so it is on a Service of its own.
admin:
  port: 9901
  # Addresses or CIDR ranges that may POST /drain_listeners, besides the pod itself and `kubectl port-forward`.
  drainFrom: []
  tokenSecretName: "" # a Secret with the key `token`: a bearer token that may drain from any address

# Addresses or CIDR ranges of load balancers that send the PROXY protocol.
proxyProtocolFrom: []

# TLS for clients, beside plain on the same ports. A Secret with tls.crt and tls.key, for the host that clients are told (`advertise`).
tls:
  secretName: ""
  requireClientCertificate: false # from every client, verified with ca.crt in the same Secret
  required: false # rejects plaintext also without requireClientCertificate

# TLS to name servers and brokers.
upstreamTls:
  enabled: false
  caConfigMapName: "" # a ConfigMap with the key ca.crt, their authority; empty: the image's public authorities
  secretName: "" # tls.crt and tls.key, which they are shown

# Client connections of a pod, on all its ports; more are closed at once.
# auto: 10000, or 60000 with brokerPortRange, where each client has a connection for each broker.
connectionsMax: auto

# Requests a second of one client, heartbeats, acknowledgements and the like aside; more are told that the system is busy. 0: any.
clientRate: 0

# Groups whose pull and push consumers are served from POP. Read docs/mesh/pull-via-pop.md before changing the list.
pullViaPop:
  groups: []
  orderly: [] # Groups that keep the order within each queue, even without queue locks.
  unordered: [] # Groups whose pull consumers need no order. Pull consumers must be in one of the two lists.
  secretName: "" # A Secret whose key `credentials` holds ACCESS_KEY:SECRET_KEY lines.
  invisible: "" # Default: 30s.
  concurrency: 0 # Default: detected.

# Lets cert-manager issue and renew the certificates, and turns TLS on. See docs/charts.md.
certManager:
  enabled: false
  issuerRef: {} # name, kind and group; default: a new CA for this release alone
  dnsNames: [] # additional host names or IP addresses
  duration: "" # such as 2160h; default: cert-manager's

clusterDomain: cluster.local # for the names in certificates

serviceAccount:
  create: true # false: use the existing account `name`
  name: "" # default: the name of the other objects
  annotations: {}

# A pod uses one core at most. 1,000 clients take about 43 MiB; what waits for a broker that hangs, up to 256 MiB for each.
resources:
  requests:
    cpu: 100m
    memory: 64Mi
  limits:
    memory: 512Mi # 4 KiB for each idle client and broker: 10,000 clients of 12 brokers need 500 MiB

podDisruptionBudget:
  enabled: true # only with more than one copy
  maxUnavailable: 1

# `sidecar` or `ambient`, if the pods are in an Istio mesh: opens what that mode needs. See docs/mesh/istio.md.
istio: ""

# With `istio: sidecar`: Istio sends the RocketMQ traffic of labelled pods to this proxy.
istioGateway:
  clientLabels: {} # such as {rocketmq: gateway}
  services: [] # the Services that those pods connect to, as NAME.NAMESPACE
  addresses: [] # IP addresses or CIDR ranges of name servers outside the cluster
  remotingPorts: [9876] # their ports
  grpcPorts: [8081] # only with grpc.port
  canary:
    service: "" # of another release in this namespace, with the same ports
    clientLabels: {}
  identities: false # Report clients' identities and addresses to routes and the access log. acl.identities implies it.

networkPolicy:
  enabled: true
  # Who may reach the client ports, as NetworkPolicy peers. Empty: anyone.
  clients: []
  #  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
  #  - ipBlock: {cidr: 10.0.5.0/24}
  # Namespaces that may use the admin port, beside the release's own: that of Prometheus.
  metricsNamespaces: []
  # Ports of name servers and brokers, anywhere, such as [9876, 10911]. Empty: the pods may connect to any port.
  rocketmqPorts: []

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
topologySpreadConstraints: [] # default: spread over nodes where possible
priorityClassName: ""
# 3 s until every node knows that the pod is going, and some 35 s until its clients have gone to the others: with their next heartbeat, or their places in
# consumer groups are kept until it. At most 86 s, when one is still busy.
terminationGracePeriodSeconds: 90
log:
  level: info # debug, info, warn or error
  format: text # or json
# Other flags, such as "--keep-store-hosts".
extraArgs: [] # "--access-log=-", "--access-log-one-in=100", ...: gantry proxy --help
