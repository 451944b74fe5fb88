# For a first install beside KEDA: two replicas that fit the namespace's limits, and reach their servers on any port.
# Add recommended.yaml afterwards, so that scaling survives a lost node.
fitResources: true
networkPolicy:
  kedaNamespace: ""
  restrictEgress: false
