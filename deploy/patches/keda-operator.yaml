# Runs the scaler inside KEDA's operator pod, so that a lost node takes both. Triggers then use the scalerAddress
# 127.0.0.1:6000. See "Survive a lost node" in docs/autoscaling/keda.md.
spec:
  template:
    spec:
      containers:
        - name: gantry-scaler
          image: IMAGE
          args: [scaler, "--grpc-listen=127.0.0.1:6000", "--http=127.0.0.1:8090"]
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
