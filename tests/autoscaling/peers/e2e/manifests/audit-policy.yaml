# What a test asks the audit log: who read which metric, and who wrote which replica count, with the time.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: Metadata
    resources:
      - group: custom.metrics.k8s.io
      - group: external.metrics.k8s.io
  - level: Metadata
    verbs: [update, patch]
    resources:
      - {group: apps, resources: ["*/scale"]}
  - level: Metadata
    users: [audited]
    verbs: [watch]
  - level: None
