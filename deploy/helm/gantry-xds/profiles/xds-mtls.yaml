# Two clusters with a weighted route. Proxies need a certificate from the CA in the Secret gantry-xds-tls.
clusters:
  - {name: blue, nameServers: "rocketmq-namesrv.blue:9876"}
  - {name: green, nameServers: "rocketmq-namesrv.green:9876"}
routes:
  - name: canary
    match: {topic: {prefix: orders-}}
    to: [{cluster: blue, weight: 90}, {cluster: green, weight: 10}]
tls:
  secretName: gantry-xds-tls
  requireClientCertificate: true
