# For clients outside of the cluster, with a ServiceMonitor, and everything that a pod can be told.
nameServers: rocketmq-namesrv.rocketmq:9876
advertise: rocketmq.example.com:8080
brokerPortRange: 8100-8107
service:
  type: LoadBalancer
  externalTrafficPolicy: Local
  annotations: {example.com/pool: public}
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
imagePullSecrets: [{name: registry}]
podLabels: {team: messaging}
podAnnotations: {example.com/note: "yes"}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: dedicated, operator: Exists}]
affinity:
  nodeAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 1
        preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}
serviceAccount:
  annotations: {example.com/role: proxy}
extraArgs: ["--access-log=-", "--access-log-one-in=100"]
