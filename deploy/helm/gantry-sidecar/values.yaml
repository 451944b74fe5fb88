# Every value is described here and checked by values.schema.json. See docs/mesh/sidecar.md.

enabled: true  # for a parent chart's `condition`; this chart does not read it

# Objects are named after the release, or RELEASE-gantry-sidecar in a parent chart. They are cluster-scoped.
nameOverride: ""  # names them RELEASE-NAME
fullnameOverride: ""  # names them exactly so
commonLabels: {}  # for the policies and their bindings

# Injected pods pull it with their own imagePullSecrets.
image:
  repository: gantry
  tag: ""  # the chart's appVersion
  digest: ""  # sha256:...; takes precedence over the tag
  pullPolicy: IfNotPresent

# Settings for pods that do not have the annotation gantry-sidecar/NAME. annotations.yaml lists the names.
defaults: {}
#  xds: gantry-xds.gantry-system.svc:18000
#  memory-limit: 1Gi

log:
  level: info # debug, info, warn or error
  format: text # or json

# Other flags for every sidecar, such as "--access-log=-". Pods cannot add flags.
extraArgs: []

# The namespaces in which the label has an effect, as a label selector. Empty: all.
namespaceSelector: {}
