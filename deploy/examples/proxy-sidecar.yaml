# A proxy beside the application, in its pod. To the application 127.0.0.1:8080 is the name server and all brokers; which clusters those
# are, and with which TLS, is the proxy's matter (docs/mesh/proxy.md). Brokers see the pod's own address.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-worker
spec:
  replicas: 1
  selector:
    matchLabels: {app: orders-worker}
  template:
    metadata:
      labels: {app: orders-worker}
    spec:
      initContainers:
        - name: proxy
          image: gantry:0.11.0
          restartPolicy: Always # a sidecar: up before the application, and stopped after it
          args:
            - proxy
            - --namesrv=rocketmq-namesrv.rocketmq:9876
            - --listen=127.0.0.1:8080 # for this pod alone
            - --broker-ports=19700-19763 # for clients that name no broker
            - --admin-listen=:9901 # the kubelet asks from outside of the pod
            - --admin-drain-from=127.0.0.1,::1 # other hosts can read the admin port, but not drain the proxy
            # - --consumer-group=orders-workers=orders-canary # of a canary: it reads everything, beside the others
          ports:
            - {name: admin, containerPort: 9901}
          startupProbe: # the application waits for it; not /ready, which needs a name server that answers
            httpGet: {path: /listeners, port: admin}
            periodSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /listeners, port: admin}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: 50m, memory: 32Mi}
            limits: {memory: 256Mi}
      containers:
        - name: worker
          image: gantry:0.11.0 # yours, with the name server 127.0.0.1:8080
          args: [consume, --namesrv, "127.0.0.1:8080", --topic, orders, --group, orders-workers]
