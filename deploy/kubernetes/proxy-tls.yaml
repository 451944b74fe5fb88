# Rendered by tools/manifests from deploy/helm/gantry-proxy with profiles/proxy-tls.yaml. Change those.
#   TLS on both sides, where everybody shows a certificate. Two clusters: green gets a tenth of the orders. A port for each broker,
#   for clients that do not say which one they mean.
---
apiVersion: v1
kind: Namespace
metadata:
  name: gantry-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gantry-proxy
      app.kubernetes.io/instance: gantry-proxy
      app.kubernetes.io/component: proxy
  policyTypes: [Ingress, Egress]
  ingress:
    # clients
    - ports:
        - {port: remoting, protocol: TCP}
        - {port: broker-8081, protocol: TCP}
        - {port: broker-8082, protocol: TCP}
    # who scrapes and who operates; the kubelet's probes come from the node and are not held back
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: admin, protocol: TCP}
  egress:
    - {}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-proxy
      app.kubernetes.io/instance: gantry-proxy
      app.kubernetes.io/component: proxy
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
# a proxy asks nothing of the API server
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
data:
  mesh.yaml: |
    clusters:
      blue: rocketmq-namesrv.blue:9876
      green: rocketmq-namesrv.green:9876
    routes:
    - match:
        topic: orders
      name: canary
      to:
      - cluster: blue
        weight: 90
      - cluster: green
        weight: 10
    - name: others
      to:
      - cluster: blue
---
# Clients' name server and broker. Ports are the pods' own: clients are told them.
apiVersion: v1
kind: Service
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/component: proxy
  ports:
    - name: remoting
      port: 8080
      targetPort: remoting
    - name: broker-8081
      port: 8081
      targetPort: broker-8081
    - name: broker-8082
      port: 8082
      targetPort: broker-8082
---
# For who scrapes and who operates. Without an address of its own: each pod has its own numbers.
apiVersion: v1
kind: Service
metadata:
  name: gantry-proxy-admin
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
    gantry/service: admin
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/component: proxy
  ports:
    - name: admin
      port: 9901
      targetPort: admin
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gantry-proxy
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: gantry-proxy
    app.kubernetes.io/name: gantry-proxy
    app.kubernetes.io/version: "0.11.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-proxy
      app.kubernetes.io/instance: gantry-proxy
      app.kubernetes.io/component: proxy
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: gantry-proxy
        app.kubernetes.io/name: gantry-proxy
        app.kubernetes.io/version: "0.11.0"
    spec:
      serviceAccountName: gantry-proxy
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gantry-proxy
              app.kubernetes.io/instance: gantry-proxy
              app.kubernetes.io/component: proxy
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: proxy
          image: "gantry:0.11.0"
          imagePullPolicy: IfNotPresent
          args:
            - proxy
            - --config=/etc/gantry/proxy/mesh.yaml
            - --listen=:8080
            - --broker-port=broker-a=8081
            - --broker-port=broker-b=8082
            - --advertise=gantry-proxy.gantry-system.svc:8080
            - --admin-listen=:9901
            - --connections-max=10000
            - --client-rate=5000
            - --linger=35
            - --tls-cert=/etc/gantry/tls/clients/tls.crt
            - --tls-key=/etc/gantry/tls/clients/tls.key
            - --tls-ca=/etc/gantry/tls/clients/ca.crt
            - --tls-required
            - --upstream-tls
            - --upstream-tls-ca=/etc/gantry/tls/upstream-ca/ca.crt
            - --upstream-tls-cert=/etc/gantry/tls/upstream/tls.crt
            - --upstream-tls-key=/etc/gantry/tls/upstream/tls.key
          ports:
            - name: remoting
              containerPort: 8080
            - name: broker-8081
              containerPort: 8081
            - name: broker-8082
              containerPort: 8082
            - name: admin
              containerPort: 9901
          # ready: a name server has answered, and new clients are taken
          readinessProbe:
            httpGet: {path: /ready, port: admin}
            periodSeconds: 5
            timeoutSeconds: 2
          # answered by the thread that serves clients; not /ready: a restart brings no name server back
          livenessProbe:
            httpGet: {path: /listeners, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # until every node knows that this copy is going: clients that are then sent away come to another
              sleep:
                seconds: 3
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 64Mi
          volumeMounts:
            # The folder: a file by subPath would stay as it was at the start. The proxy follows it, so a changed ConfigMap needs no
            # new pods (no annotation with its sum), which would cut clients off.
            - name: config
              mountPath: /etc/gantry/proxy
              readOnly: true
            - name: tls
              mountPath: /etc/gantry/tls/clients
              readOnly: true
            - name: upstream-ca
              mountPath: /etc/gantry/tls/upstream-ca
              readOnly: true
            - name: upstream-tls
              mountPath: /etc/gantry/tls/upstream
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gantry-proxy
        - name: tls
          secret:
            secretName: gantry-proxy-tls
            defaultMode: 0440
        - name: upstream-ca
          configMap:
            name: rocketmq-ca
        - name: upstream-tls
          secret:
            secretName: gantry-proxy-client-tls
            defaultMode: 0440
