# Rendered by tools/manifests from deploy/helm/gantry-proxy with profiles/proxy.yaml. Change those.
#   One cluster, plain connections, two copies.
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
    app.kubernetes.io/version: "0.11.0-dev"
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
    # who scrapes and who operates; the kubelet's probes come from the node and are not held back
    - from:
        - podSelector: {}
      ports:
        - {port: admin, protocol: TCP}
  egress:
    - ports: # DNS
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
    - ports: # name servers and brokers
        - {port: 9876, protocol: TCP}
        - {port: 10911, protocol: TCP}
    - ports: # servers that the values name
        - {port: 9876, protocol: TCP}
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
    app.kubernetes.io/version: "0.11.0-dev"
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
    app.kubernetes.io/version: "0.11.0-dev"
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
    app.kubernetes.io/version: "0.11.0-dev"
data:
  mesh.yaml: |
    clusters:
      default: rocketmq-namesrv.rocketmq:9876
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
    app.kubernetes.io/version: "0.11.0-dev"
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
    app.kubernetes.io/version: "0.11.0-dev"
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
    app.kubernetes.io/version: "0.11.0-dev"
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
        app.kubernetes.io/version: "0.11.0-dev"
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
          image: "gantry:0.11.0-dev"
          imagePullPolicy: IfNotPresent
          args:
            - proxy
            - --config=/etc/gantry/proxy/mesh.yaml
            - --listen=:8080
            - --advertise=gantry-proxy.gantry-system.svc:8080
            - --admin-listen=:9901
            - --connections-max=10000
            - --linger=35
          ports:
            - name: remoting
              containerPort: 8080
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
      volumes:
        - name: config
          configMap:
            name: gantry-proxy
