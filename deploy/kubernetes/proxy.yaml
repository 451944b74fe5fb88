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
        - {port: broker-19700, protocol: TCP}
        - {port: broker-19701, protocol: TCP}
        - {port: broker-19702, protocol: TCP}
        - {port: broker-19703, protocol: TCP}
        - {port: broker-19704, protocol: TCP}
        - {port: broker-19705, protocol: TCP}
        - {port: broker-19706, protocol: TCP}
        - {port: broker-19707, protocol: TCP}
        - {port: broker-19708, protocol: TCP}
        - {port: broker-19709, protocol: TCP}
        - {port: broker-19710, protocol: TCP}
        - {port: broker-19711, protocol: TCP}
        - {port: broker-19712, protocol: TCP}
        - {port: broker-19713, protocol: TCP}
        - {port: broker-19714, protocol: TCP}
        - {port: broker-19715, protocol: TCP}
        - {port: broker-19716, protocol: TCP}
        - {port: broker-19717, protocol: TCP}
        - {port: broker-19718, protocol: TCP}
        - {port: broker-19719, protocol: TCP}
        - {port: broker-19720, protocol: TCP}
        - {port: broker-19721, protocol: TCP}
        - {port: broker-19722, protocol: TCP}
        - {port: broker-19723, protocol: TCP}
        - {port: broker-19724, protocol: TCP}
        - {port: broker-19725, protocol: TCP}
        - {port: broker-19726, protocol: TCP}
        - {port: broker-19727, protocol: TCP}
        - {port: broker-19728, protocol: TCP}
        - {port: broker-19729, protocol: TCP}
        - {port: broker-19730, protocol: TCP}
        - {port: broker-19731, protocol: TCP}
        - {port: broker-19732, protocol: TCP}
        - {port: broker-19733, protocol: TCP}
        - {port: broker-19734, protocol: TCP}
        - {port: broker-19735, protocol: TCP}
        - {port: broker-19736, protocol: TCP}
        - {port: broker-19737, protocol: TCP}
        - {port: broker-19738, protocol: TCP}
        - {port: broker-19739, protocol: TCP}
        - {port: broker-19740, protocol: TCP}
        - {port: broker-19741, protocol: TCP}
        - {port: broker-19742, protocol: TCP}
        - {port: broker-19743, protocol: TCP}
        - {port: broker-19744, protocol: TCP}
        - {port: broker-19745, protocol: TCP}
        - {port: broker-19746, protocol: TCP}
        - {port: broker-19747, protocol: TCP}
        - {port: broker-19748, protocol: TCP}
        - {port: broker-19749, protocol: TCP}
        - {port: broker-19750, protocol: TCP}
        - {port: broker-19751, protocol: TCP}
        - {port: broker-19752, protocol: TCP}
        - {port: broker-19753, protocol: TCP}
        - {port: broker-19754, protocol: TCP}
        - {port: broker-19755, protocol: TCP}
        - {port: broker-19756, protocol: TCP}
        - {port: broker-19757, protocol: TCP}
        - {port: broker-19758, protocol: TCP}
        - {port: broker-19759, protocol: TCP}
        - {port: broker-19760, protocol: TCP}
        - {port: broker-19761, protocol: TCP}
        - {port: broker-19762, protocol: TCP}
        - {port: broker-19763, protocol: TCP}
    # who scrapes and who operates; the kubelet's probes come from the node and are not held back
    - from:
        - podSelector: {}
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
    - name: broker-19700
      port: 19700
      targetPort: broker-19700
    - name: broker-19701
      port: 19701
      targetPort: broker-19701
    - name: broker-19702
      port: 19702
      targetPort: broker-19702
    - name: broker-19703
      port: 19703
      targetPort: broker-19703
    - name: broker-19704
      port: 19704
      targetPort: broker-19704
    - name: broker-19705
      port: 19705
      targetPort: broker-19705
    - name: broker-19706
      port: 19706
      targetPort: broker-19706
    - name: broker-19707
      port: 19707
      targetPort: broker-19707
    - name: broker-19708
      port: 19708
      targetPort: broker-19708
    - name: broker-19709
      port: 19709
      targetPort: broker-19709
    - name: broker-19710
      port: 19710
      targetPort: broker-19710
    - name: broker-19711
      port: 19711
      targetPort: broker-19711
    - name: broker-19712
      port: 19712
      targetPort: broker-19712
    - name: broker-19713
      port: 19713
      targetPort: broker-19713
    - name: broker-19714
      port: 19714
      targetPort: broker-19714
    - name: broker-19715
      port: 19715
      targetPort: broker-19715
    - name: broker-19716
      port: 19716
      targetPort: broker-19716
    - name: broker-19717
      port: 19717
      targetPort: broker-19717
    - name: broker-19718
      port: 19718
      targetPort: broker-19718
    - name: broker-19719
      port: 19719
      targetPort: broker-19719
    - name: broker-19720
      port: 19720
      targetPort: broker-19720
    - name: broker-19721
      port: 19721
      targetPort: broker-19721
    - name: broker-19722
      port: 19722
      targetPort: broker-19722
    - name: broker-19723
      port: 19723
      targetPort: broker-19723
    - name: broker-19724
      port: 19724
      targetPort: broker-19724
    - name: broker-19725
      port: 19725
      targetPort: broker-19725
    - name: broker-19726
      port: 19726
      targetPort: broker-19726
    - name: broker-19727
      port: 19727
      targetPort: broker-19727
    - name: broker-19728
      port: 19728
      targetPort: broker-19728
    - name: broker-19729
      port: 19729
      targetPort: broker-19729
    - name: broker-19730
      port: 19730
      targetPort: broker-19730
    - name: broker-19731
      port: 19731
      targetPort: broker-19731
    - name: broker-19732
      port: 19732
      targetPort: broker-19732
    - name: broker-19733
      port: 19733
      targetPort: broker-19733
    - name: broker-19734
      port: 19734
      targetPort: broker-19734
    - name: broker-19735
      port: 19735
      targetPort: broker-19735
    - name: broker-19736
      port: 19736
      targetPort: broker-19736
    - name: broker-19737
      port: 19737
      targetPort: broker-19737
    - name: broker-19738
      port: 19738
      targetPort: broker-19738
    - name: broker-19739
      port: 19739
      targetPort: broker-19739
    - name: broker-19740
      port: 19740
      targetPort: broker-19740
    - name: broker-19741
      port: 19741
      targetPort: broker-19741
    - name: broker-19742
      port: 19742
      targetPort: broker-19742
    - name: broker-19743
      port: 19743
      targetPort: broker-19743
    - name: broker-19744
      port: 19744
      targetPort: broker-19744
    - name: broker-19745
      port: 19745
      targetPort: broker-19745
    - name: broker-19746
      port: 19746
      targetPort: broker-19746
    - name: broker-19747
      port: 19747
      targetPort: broker-19747
    - name: broker-19748
      port: 19748
      targetPort: broker-19748
    - name: broker-19749
      port: 19749
      targetPort: broker-19749
    - name: broker-19750
      port: 19750
      targetPort: broker-19750
    - name: broker-19751
      port: 19751
      targetPort: broker-19751
    - name: broker-19752
      port: 19752
      targetPort: broker-19752
    - name: broker-19753
      port: 19753
      targetPort: broker-19753
    - name: broker-19754
      port: 19754
      targetPort: broker-19754
    - name: broker-19755
      port: 19755
      targetPort: broker-19755
    - name: broker-19756
      port: 19756
      targetPort: broker-19756
    - name: broker-19757
      port: 19757
      targetPort: broker-19757
    - name: broker-19758
      port: 19758
      targetPort: broker-19758
    - name: broker-19759
      port: 19759
      targetPort: broker-19759
    - name: broker-19760
      port: 19760
      targetPort: broker-19760
    - name: broker-19761
      port: 19761
      targetPort: broker-19761
    - name: broker-19762
      port: 19762
      targetPort: broker-19762
    - name: broker-19763
      port: 19763
      targetPort: broker-19763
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
            - --broker-ports=19700-19763
            - --advertise=gantry-proxy.gantry-system.svc:8080
            - --admin-listen=:9901
            - --connections-max=60000
            - --linger=35
          ports:
            - name: remoting
              containerPort: 8080
            - name: broker-19700
              containerPort: 19700
            - name: broker-19701
              containerPort: 19701
            - name: broker-19702
              containerPort: 19702
            - name: broker-19703
              containerPort: 19703
            - name: broker-19704
              containerPort: 19704
            - name: broker-19705
              containerPort: 19705
            - name: broker-19706
              containerPort: 19706
            - name: broker-19707
              containerPort: 19707
            - name: broker-19708
              containerPort: 19708
            - name: broker-19709
              containerPort: 19709
            - name: broker-19710
              containerPort: 19710
            - name: broker-19711
              containerPort: 19711
            - name: broker-19712
              containerPort: 19712
            - name: broker-19713
              containerPort: 19713
            - name: broker-19714
              containerPort: 19714
            - name: broker-19715
              containerPort: 19715
            - name: broker-19716
              containerPort: 19716
            - name: broker-19717
              containerPort: 19717
            - name: broker-19718
              containerPort: 19718
            - name: broker-19719
              containerPort: 19719
            - name: broker-19720
              containerPort: 19720
            - name: broker-19721
              containerPort: 19721
            - name: broker-19722
              containerPort: 19722
            - name: broker-19723
              containerPort: 19723
            - name: broker-19724
              containerPort: 19724
            - name: broker-19725
              containerPort: 19725
            - name: broker-19726
              containerPort: 19726
            - name: broker-19727
              containerPort: 19727
            - name: broker-19728
              containerPort: 19728
            - name: broker-19729
              containerPort: 19729
            - name: broker-19730
              containerPort: 19730
            - name: broker-19731
              containerPort: 19731
            - name: broker-19732
              containerPort: 19732
            - name: broker-19733
              containerPort: 19733
            - name: broker-19734
              containerPort: 19734
            - name: broker-19735
              containerPort: 19735
            - name: broker-19736
              containerPort: 19736
            - name: broker-19737
              containerPort: 19737
            - name: broker-19738
              containerPort: 19738
            - name: broker-19739
              containerPort: 19739
            - name: broker-19740
              containerPort: 19740
            - name: broker-19741
              containerPort: 19741
            - name: broker-19742
              containerPort: 19742
            - name: broker-19743
              containerPort: 19743
            - name: broker-19744
              containerPort: 19744
            - name: broker-19745
              containerPort: 19745
            - name: broker-19746
              containerPort: 19746
            - name: broker-19747
              containerPort: 19747
            - name: broker-19748
              containerPort: 19748
            - name: broker-19749
              containerPort: 19749
            - name: broker-19750
              containerPort: 19750
            - name: broker-19751
              containerPort: 19751
            - name: broker-19752
              containerPort: 19752
            - name: broker-19753
              containerPort: 19753
            - name: broker-19754
              containerPort: 19754
            - name: broker-19755
              containerPort: 19755
            - name: broker-19756
              containerPort: 19756
            - name: broker-19757
              containerPort: 19757
            - name: broker-19758
              containerPort: 19758
            - name: broker-19759
              containerPort: 19759
            - name: broker-19760
              containerPort: 19760
            - name: broker-19761
              containerPort: 19761
            - name: broker-19762
              containerPort: 19762
            - name: broker-19763
              containerPort: 19763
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
