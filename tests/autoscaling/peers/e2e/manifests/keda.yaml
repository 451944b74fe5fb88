# KEDA as its chart installs it with two replicas, one on each node. The programs come from a host path.
apiVersion: v1
kind: Namespace
metadata: {name: "@NAMESPACE@"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: keda}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: default, namespace: "@NAMESPACE@"}]
---
apiVersion: v1
kind: Secret
metadata: {name: keda}
data: {ca.crt: "@CA@", tls.crt: "@CERTIFICATE@", tls.key: "@KEY@"}
---
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: keda-operator}
    spec:
      replicas: 2
      strategy: &strategy {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}
      selector: &operator {matchLabels: {app: keda-operator}}
      template:
        metadata: {labels: {app: keda-operator}}
        spec:
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - {topologyKey: kubernetes.io/hostname, labelSelector: *operator}
          volumes: &volumes
            - {name: programs, hostPath: {path: "@PROGRAMS@"}}
            - {name: certificates, secret: {secretName: keda}}
          containers:
            - &container
              name: keda-operator
              image: "@IMAGE@"
              command: [/programs/keda-operator, --leader-elect, --cert-dir=/certs]
              env:
                - {name: WATCH_NAMESPACE, value: ""}
                - {name: POD_NAMESPACE, value: "@NAMESPACE@"}
              volumeMounts:
                - {name: programs, mountPath: /programs, readOnly: true}
                - {name: certificates, mountPath: /certs}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: keda-metrics-apiserver}
    spec:
      replicas: 2
      strategy: *strategy
      selector: &adapter {matchLabels: {app: keda-metrics-apiserver}}
      template:
        metadata: {labels: {app: keda-metrics-apiserver}}
        spec:
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - {topologyKey: kubernetes.io/hostname, labelSelector: *adapter}
          volumes: *volumes
          containers:
            - <<: *container
              name: keda-metrics-apiserver
              command:
                - /programs/keda-adapter
                - --secure-port=6443
                - --metrics-service-address=keda-operator.@NAMESPACE@.svc:9666
                - --cert-dir=/certs
                - --tls-cert-file=/certs/tls.crt
                - --tls-private-key-file=/certs/tls.key
                - --client-ca-file=/certs/ca.crt
---
apiVersion: v1
kind: Service
metadata: {name: keda-operator}
spec:
  selector: {app: keda-operator}
  ports: [{port: 9666}]
---
apiVersion: v1
kind: Service
metadata: {name: keda-metrics-apiserver}
spec:
  selector: {app: keda-metrics-apiserver}
  ports: [{port: 443, targetPort: 6443}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.external.metrics.k8s.io}
spec:
  group: external.metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  caBundle: "@CA@"
  service: {name: keda-metrics-apiserver, namespace: "@NAMESPACE@"}
