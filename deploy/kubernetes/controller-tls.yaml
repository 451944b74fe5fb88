# Rendered by tools/manifests from deploy/helm/gantry-controller with profiles/controller-tls.yaml. Change those.
#   TLS between controllers, operators' requests for operators alone, brokers spread over all controllers.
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
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gantry-controller
      app.kubernetes.io/instance: gantry-controller
      app.kubernetes.io/component: controller
  policyTypes: [Ingress, Egress]
  ingress:
    # brokers, operators and the other controllers
    - ports:
        - {port: controller, protocol: TCP}
    # who scrapes, and who reads the page; the kubelet's probes come from the node and are not held back
    - ports:
        - {port: http, protocol: TCP}
  egress:
    - {}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-controller
      app.kubernetes.io/instance: gantry-controller
      app.kubernetes.io/component: controller
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
# a controller asks nothing of the API server
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
data:
  controller.yaml: |
    dataDirectory: /var/lib/gantry/data
    group: gantry-controller
    http: :9880
    listenHost: '::'
    peers:
      n0: gantry-controller-0.gantry-controller-peers.gantry-system.svc.cluster.local:9878
      n1: gantry-controller-1.gantry-controller-peers.gantry-system.svc.cluster.local:9878
      n2: gantry-controller-2.gantry-controller-peers.gantry-system.svc.cluster.local:9878
    spreadBrokers: true
    tls:
      ca: /etc/gantry/tls/ca.crt
      certificate: /etc/gantry/tls/tls.crt
      key: /etc/gantry/tls/tls.key
      required: false
---
# A name for each pod: what brokers have in controllerAddr, and peers call each other.
apiVersion: v1
kind: Service
metadata:
  name: gantry-controller-peers
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
    gantry/service: peers
spec:
  clusterIP: None
  # a group is formed by controllers that are not ready yet: they must find each other
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/component: controller
  ports:
    - name: controller
      port: 9878
      targetPort: controller
    - name: http
      port: 9880
      targetPort: http
---
# The page of any controller that is ready.
apiVersion: v1
kind: Service
metadata:
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
spec:
  selector:
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/component: controller
  ports:
    - name: http
      port: 9880
      targetPort: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gantry-controller
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: gantry-controller
    app.kubernetes.io/name: gantry-controller
    app.kubernetes.io/version: "0.11.0"
spec:
  replicas: 3
  serviceName: gantry-controller-peers
  # all at once: a group is formed when every member has said that it has no data, and only then is one of them ready
  podManagementPolicy: Parallel
  # updates are one after the other all the same, each waits for the one before to be ready
  updateStrategy:
    type: RollingUpdate
  # a lost volume is a lost member: never by itself
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-controller
      app.kubernetes.io/instance: gantry-controller
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/component: controller
        app.kubernetes.io/instance: gantry-controller
        app.kubernetes.io/name: gantry-controller
        app.kubernetes.io/version: "0.11.0"
      annotations:
        # a changed configuration is a new pod
        gantry/config-sha256: f5bde00eb8d081d4c38640e7b4189cd923fe7c56df36f6f76e7391c24ffd9f26
    spec:
      serviceAccountName: gantry-controller
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: gantry-controller
                  app.kubernetes.io/instance: gantry-controller
                  app.kubernetes.io/component: controller
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gantry-controller
              app.kubernetes.io/instance: gantry-controller
              app.kubernetes.io/component: controller
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: "gantry:0.11.0"
          imagePullPolicy: IfNotPresent
          args:
            - controller
            - --config=/etc/gantry/controller.yaml
            - --self=n$(POD_INDEX)
            - --user-file=/etc/gantry/operator
          env:
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
          ports:
            - name: controller
              containerPort: 9878
            - name: http
              containerPort: 9880
          # ready: knows a leader, and has applied what is committed
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # no preStop: at SIGTERM a leader hands over at once, and brokers turn to the next one by themselves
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
              memory: 128Mi
          volumeMounts:
            - name: config
              mountPath: /etc/gantry/controller.yaml
              subPath: controller.yaml
              readOnly: true
            - name: data
              mountPath: /var/lib/gantry
            - name: operator
              mountPath: /etc/gantry/operator
              readOnly: true
            - name: tls
              mountPath: /etc/gantry/tls
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gantry-controller
        - name: operator
          secret:
            secretName: gantry-controller-operator
            defaultMode: 0440
        - name: tls
          secret:
            secretName: gantry-controller-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 2Gi
