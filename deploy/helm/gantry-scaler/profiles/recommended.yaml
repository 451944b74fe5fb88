# For a new install beside KEDA: scaling survives a lost node, and the scaler reaches its servers on any port.
nodeLocal: true
networkPolicy:
  kedaNamespace: ""
  restrictEgress: false
