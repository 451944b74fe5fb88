# For production: only operators may administer, controllers authenticate each other, and only the brokers' namespace
# may connect. Put in that namespace and your ports, and create the Secret gantry-controller-operator
# (accessKey, secretKey).
# Create the Secret gantry-controller-tls (tls.crt, tls.key, ca.crt), or add --set certManager.enabled=true.
operator:
  secretName: gantry-controller-operator
tls:
  secretName: gantry-controller-tls
networkPolicy:
  clients:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: rocketmq}}
  metricsNamespaces: [monitoring]
  brokerPorts: [10911]
  nameServerPorts: [9876]
