# For a new install beside KEDA: scaling survives a lost node, and the scaler reaches its servers on any port.
nodeLocal: true
nodeLocalPods:
  followKeda: true
  requests: {cpu: "0", memory: "0"}
  surge: false
networkPolicy:
  kedaNamespace: ""
  restrictEgress: false
