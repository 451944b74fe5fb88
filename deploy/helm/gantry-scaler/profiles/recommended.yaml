# For production beside KEDA: scaling survives a lost node, and the scaler reaches its servers on any port.
# Add it to basic.yaml, which raises these requests to a LimitRange's minimum. With Helm 4, omit --wait.
nodeLocal: true
nodeLocalPods:
  followKeda: true
  requests: {cpu: "0", memory: "0"}
  surge: false
networkPolicy:
  kedaNamespace: ""
  restrictEgress: false
