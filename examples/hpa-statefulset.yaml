# A plain HPA scales a StatefulSet on a gauge that each replica exports. It needs python3 and no broker:
#
#   gantry up -f examples/hpa-statefulset.yaml --volumes volumes
#   echo 'demo_records_lag 350' > volumes/default/state-app-0/metrics    # scales to 4
#   echo 'demo_records_lag 0' > volumes/default/state-app-0/metrics      # back to 1
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: app
  annotations:
    gantry/local-env: '{"PORT": "$(GANTRY_PORT_METRICS)", "STATE_DIR": "$(GANTRY_VOLUME_STATE)"}'
spec:
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      containers:
        - name: app
          image: python:3-alpine
          command: [sh, -ec]
          args:
            - |
              cd "$STATE_DIR"
              test -f metrics || echo 'demo_records_lag 0' > metrics
              exec python3 -m http.server --bind "$POD_IP" "$PORT"
          env:
            - {name: PORT, value: "9404"}
            - {name: STATE_DIR, value: /state}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: metrics, containerPort: 9404}
          volumeMounts:
            - {name: state, mountPath: /state}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: app
  annotations:
    gantry/hpa-sync-period: 1s
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: app}
  maxReplicas: 4
  behavior:
    scaleDown: {stabilizationWindowSeconds: 3}
  metrics:
    - type: Pods
      pods:
        metric: {name: demo_records_lag}
        target: {type: AverageValue, averageValue: "100"}
