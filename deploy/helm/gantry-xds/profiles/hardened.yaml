# For production: only proxies in this namespace with a client certificate may connect. Set nameServers or clusters too.
# Create the Secret gantry-xds-tls (tls.crt, tls.key, ca.crt), or add --set certManager.enabled=true.
tls:
  secretName: gantry-xds-tls
  requireClientCertificate: true
networkPolicy:
  clients:
    - podSelector: {matchLabels: {app.kubernetes.io/name: gantry-proxy}}
  metricsNamespaces: [monitoring]
  rocketmqPorts: [9876, 10911]
