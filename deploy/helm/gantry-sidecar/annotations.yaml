# The annotations gantry-sidecar/NAME, with the form and the default of each. The chart's policies read this file,
# and the build embeds it for `gantry inject`.
#
# No form admits a dollar sign, because the kubelet would expand $(VARIABLE) in an argument.
parts:
  <address>: '([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|<port>)'
  <group>: '[A-Za-z0-9%|_+-]{1,255}'
  <port>: '(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])'

forms:
  addresses: {pattern: '<address>( *[;,] *<address>)*', expected: 'host:port;host:port'}
  boolean: {pattern: 'true|false', expected: 'true or false'}
  count: {pattern: '[1-9][0-9]{0,3}|10000', expected: 'a number from 1 to 10000'}
  cpu: {pattern: '[0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m', expected: 'a CPU quantity, such as 100m or 0.5'}
  duration:
    pattern: '([3-9]|[1-9][0-9]{1,2})s|([1-9]|[1-5][0-9]|60)m|1h'
    expected: 'a duration from 3s to 1h, such as 90s or 5m'
  groups: {pattern: '<group>( *, *<group>)*', expected: 'consumer groups, separated by commas'}
  memory: {pattern: '[1-9][0-9]{0,5}(\.[0-9]{1,3})?[MG]i?', expected: 'a memory quantity, such as 64Mi or 1Gi'}
  port: {pattern: '<port>', expected: 'a port from 1024 to 65535'}
  range: {pattern: 'auto|<port>-<port>', expected: 'auto or FROM-TO, such as 19700-19799'}
  renames:
    pattern: '<group>=<group>( *, *<group>=<group>)*'
    expected: 'GROUP=OTHER, such as billing=billing-canary, separated by commas'
  secret: {pattern: '[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?', expected: 'the name of a Secret'}
  user: {pattern: '1[0-9]{9}|[1-9][0-9]{0,8}', expected: 'a user ID from 1 to 1999999999'}

# A setting that is not required may be empty, which turns a default off.
settings:
  admin-port: {form: port, default: "19901", required: true}
  broker-ports: {form: range, default: auto}
  capture: {form: boolean, default: "false", required: true}
  capture-grpc-port: {form: port}
  capture-port: {form: port, default: "9876", required: true}
  consumer-groups: {form: renames}
  cpu-limit: {form: cpu}
  cpu-request: {form: cpu, default: 50m}
  credentials-secret: {form: secret}
  expose-admin: {form: boolean, default: "false", required: true}
  grpc-invisible: {form: duration}
  grpc-port: {form: port}
  memory-limit: {form: memory, default: 512Mi}
  memory-request: {form: memory, default: 32Mi}
  name-servers: {form: addresses}
  port: {form: port, default: "19876", required: true}
  pull-via-pop: {form: groups}
  pull-via-pop-concurrency: {form: count}
  pull-via-pop-orderly: {form: groups}
  pull-via-pop-unordered: {form: groups}
  run-as-user: {form: user, default: "19876"}
  upstream-ca-secret: {form: secret}
  wait-for-routes: {form: boolean, default: "true", required: true}
  xds: {form: addresses}
  xds-tls-secret: {form: secret}
