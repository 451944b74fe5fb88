# Rendered by tools/manifests from deploy/helm/gantry-sidecar with profiles/sidecar.yaml. Change those.
#   Labelled pods get their routes from the control plane of the chart gantry-xds.
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: gantry-sidecar
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  failurePolicy: Fail
  # A second run would undo what webhooks have changed in the sidecar, such as its image.
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {}
    objectSelector:
      matchLabels: {gantry-sidecar/inject: "true"}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
    - name: pod
      expression: >-
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
    - name: label
      expression: variables.pod.?metadata.?labels[?'gantry-sidecar/inject'].orValue('false')
    - name: annotations
      expression: variables.pod.?metadata.?annotations.orValue({})
    - name: forms
      expression: |-
        {
          'addresses': {'pattern': r'^(([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))( *[;,] *([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])))*)$', 'expected': 'host:port;host:port'},
          'boolean': {'pattern': r'^(true|false)$', 'expected': 'true or false'},
          'count': {'pattern': r'^([1-9][0-9]{0,3}|10000)$', 'expected': 'a number from 1 to 10000'},
          'cpu': {'pattern': r'^([0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m)$', 'expected': 'a CPU quantity, such as 100m or 0.5'},
          'duration': {'pattern': r'^(([3-9]|[1-9][0-9]{1,2})s|([1-9]|[1-5][0-9]|60)m|1h)$', 'expected': 'a duration from 3s to 1h, such as 90s or 5m'},
          'groups': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'consumer groups, separated by commas'},
          'memory': {'pattern': r'^([1-9][0-9]{0,5}(\.[0-9]{1,3})?[MG]i?)$', 'expected': 'a memory quantity, such as 64Mi or 1Gi'},
          'port': {'pattern': r'^((102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'a port from 1024 to 65535'},
          'range': {'pattern': r'^(auto|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])-(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'auto or FROM-TO, such as 19700-19799'},
          'renames': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'GROUP=OTHER, such as billing=billing-canary, separated by commas'},
          'secret': {'pattern': r'^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?)$', 'expected': 'the name of a Secret'},
          'user': {'pattern': r'^(1[0-9]{9}|[1-9][0-9]{0,8})$', 'expected': 'a user ID from 1 to 1999999999'},
        }
    - name: table
      expression: |-
        {
          'admin-port': {'form': 'port', 'default': '19901', 'required': 'true'},
          'broker-ports': {'form': 'range', 'default': 'auto', 'required': 'false'},
          'capture': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'capture-grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'capture-port': {'form': 'port', 'default': '9876', 'required': 'true'},
          'consumer-groups': {'form': 'renames', 'default': '', 'required': 'false'},
          'cpu-limit': {'form': 'cpu', 'default': '', 'required': 'false'},
          'cpu-request': {'form': 'cpu', 'default': '50m', 'required': 'false'},
          'credentials-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'expose-admin': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'grpc-invisible': {'form': 'duration', 'default': '', 'required': 'false'},
          'grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'memory-limit': {'form': 'memory', 'default': '512Mi', 'required': 'false'},
          'memory-request': {'form': 'memory', 'default': '32Mi', 'required': 'false'},
          'name-servers': {'form': 'addresses', 'default': '', 'required': 'false'},
          'port': {'form': 'port', 'default': '19876', 'required': 'true'},
          'pull-via-pop': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-concurrency': {'form': 'count', 'default': '', 'required': 'false'},
          'pull-via-pop-orderly': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-unordered': {'form': 'groups', 'default': '', 'required': 'false'},
          'run-as-user': {'form': 'user', 'default': '19876', 'required': 'false'},
          'upstream-ca-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'wait-for-routes': {'form': 'boolean', 'default': 'true', 'required': 'true'},
          'xds': {'form': 'addresses', 'default': 'gantry-xds.gantry-system.svc:18000', 'required': 'false'},
          'xds-tls-secret': {'form': 'secret', 'default': '', 'required': 'false'},
        }
    - name: given
      expression: >-
        variables.annotations.filter(key, key.startsWith('gantry-sidecar/')).map(key, string(key).substring(15)).sort()
    - name: malformed
      expression: |-
        variables.given.map(name,
          !(name in variables.table) ? 'annotation gantry-sidecar/' + name + ' is unknown; see docs/mesh/sidecar.md' :
          [string(variables.annotations['gantry-sidecar/' + name])].all(value,
            value == '' && variables.table[name].required == 'false' ||
            size(value) <= 4096 && value.matches(variables.forms[variables.table[name].form].pattern)) ? '' :
          'annotation gantry-sidecar/' + name + ': expected ' + variables.forms[variables.table[name].form].expected
        ).filter(problem, problem != '')
    # A pod with pod-level resources has divided them among its containers, and the sidecar must fit within them.
    - name: podLevelDefaults
      expression: |-
        {'cpu-request': '0', 'cpu-limit': '', 'memory-request': '0', 'memory-limit': ''}.transformMap(name, value,
          variables.pod.spec.?resources.?limits[?name.split('-')[0]].hasValue() ||
          value == '0' && variables.pod.spec.?resources.?requests[?name.split('-')[0]].hasValue(), value)
    # An annotation that names the control plane replaces default name servers, and the other way round.
    - name: settings
      expression: |-
        variables.table.transformMap(name, setting, string(
          variables.annotations[?('gantry-sidecar/' + name)].orValue(
            name == 'xds' && variables.annotations[?'gantry-sidecar/name-servers'].orValue('') != '' ||
            name == 'name-servers' && variables.annotations[?'gantry-sidecar/xds'].orValue('') != '' ? '' :
            name in variables.podLevelDefaults ? variables.podLevelDefaults[name] : setting['default'])
        ).replace(' ', ''))
    - name: address
      expression: "'127.0.0.1:' + variables.settings.port"
    - name: captures
      expression: variables.settings.capture == 'true'
    - name: injectedNames
      expression: "['gantry-capture', 'gantry-sidecar']"
    - name: initContainers
      expression: variables.pod.spec.?initContainers.orValue([])
    - name: applications
      expression: >-
        variables.initContainers.filter(c, !(c.name in variables.injectedNames)) + variables.pod.spec.?containers.orValue([])
    # A NAMESRV_ADDR that points at the sidecar of an earlier injection is not the container's own.
    - name: earlierArgs
      expression: variables.initContainers.filter(c, c.name == 'gantry-sidecar')[?0].?args.orValue([])
    - name: bypassing
      expression: |-
        variables.applications.filter(c, !variables.captures && c.?env.orValue([]).exists(e,
          e.name == 'NAMESRV_ADDR' && e.?value.orValue('') != variables.address &&
          !(('--listen=' + e.?value.orValue('')) in variables.earlierArgs))).map(c, string(c.name))
    - name: renames
      expression: variables.settings['consumer-groups'].split(',').filter(r, r != '').map(r, r.split('='))
    - name: orderlyGroups
      expression: variables.settings['pull-via-pop-orderly'].split(',').filter(group, group != '')
    - name: unorderedGroups
      expression: variables.settings['pull-via-pop-unordered'].split(',').filter(group, group != '')
    - name: popGroups
      expression: >-
        variables.settings['pull-via-pop'].split(',').filter(group, group != '') + variables.orderlyGroups +
        variables.unorderedGroups
    - name: portSettings
      expression: |-
        (['port', 'admin-port', 'grpc-port'] + (variables.captures ? ['capture-port', 'capture-grpc-port'] : []))
          .filter(name, variables.settings[name] != '')
    - name: range
      expression: >-
        variables.settings['broker-ports'].split('-').filter(port, !(port in ['', 'auto'])).map(port, int(port))
    - name: declaredPorts
      expression: |-
        variables.applications.map(c, c.?ports.orValue([])
          .filter(p, p.?protocol.orValue('TCP') == 'TCP').map(p, int(p.?containerPort.orValue(0)))).flatten()
    # The proxy also keeps its broker ports clear of its VIP channel, which is 2 below its port.
    - name: reservedPorts
      expression: >-
        variables.declaredPorts + variables.portSettings.map(name, int(variables.settings[name])) +
        [int(variables.settings.port) - 2]
    - name: conflicts
      expression: |-
        [
          variables.pod.spec.?hostNetwork.orValue(false) ?
            'a pod with hostNetwork cannot have the sidecar, because the whole node could use its ports' : '',
          variables.pod.spec.?os.?name.orValue('') == 'windows' ? 'the sidecar does not run on Windows' : '',
          (variables.settings.xds == '') == (variables.settings['name-servers'] == '') ?
            'set exactly one of the annotations gantry-sidecar/xds and gantry-sidecar/name-servers' : '',
          variables.renames.exists(r, r[0] == r[1] || !variables.renames.exists_one(o, o[0] == r[0] || o[1] == r[1])) ?
            'annotation gantry-sidecar/consumer-groups: each group needs one new name of its own' : '',
          size(variables.renames) > 0 && size(variables.bypassing) > 0 ?
            'container ' + variables.bypassing[0] + ' has its own NAMESRV_ADDR, so its consumers would stay in their ' +
            'original groups; remove the variable or set gantry-sidecar/capture' : '',
          variables.orderlyGroups.exists(group, group in variables.unorderedGroups) ?
            'annotation gantry-sidecar/pull-via-pop-orderly: no group may also be in gantry-sidecar/pull-via-pop-unordered' : '',
          variables.captures && variables.settings['capture-grpc-port'] != '' && variables.settings['grpc-port'] == '' ?
            'annotation gantry-sidecar/capture-grpc-port needs gantry-sidecar/grpc-port' : '',
          variables.captures && (variables.settings['run-as-user'] == '' || variables.applications.exists(c,
            string(c.?securityContext.?runAsUser.orValue(variables.pod.spec.?securityContext.?runAsUser.orValue(0))) ==
              variables.settings['run-as-user'])) ?
            'capture needs a user ID that only the sidecar has; set gantry-sidecar/run-as-user' : '',
          size(variables.range) > 0 && (
            variables.range[1] - variables.range[0] < 3 ||
            variables.reservedPorts.exists(port, variables.range[0] <= port && port <= variables.range[1])) ?
            'annotation gantry-sidecar/broker-ports: expected at least 4 ports that the pod does not use otherwise' : ''
        ] + variables.portSettings.map(name,
          int(variables.settings[name]) in variables.declaredPorts ||
          !variables.portSettings.exists_one(other, variables.settings[other] == variables.settings[name]) ?
            'port ' + variables.settings[name] + ' has another use in this pod; change gantry-sidecar/' + name : ''
        ) + ['cpu', 'memory'].map(name,
          variables.settings[name + '-request'] != '' && variables.settings[name + '-limit'] != '' &&
          quantity(variables.settings[name + '-request']).isGreaterThan(quantity(variables.settings[name + '-limit'])) ?
            'gantry-sidecar/' + name + '-request is above gantry-sidecar/' + name + '-limit' : '')
    - name: problem
      expression: |-
        variables.label != 'true' ? 'label gantry-sidecar/inject: expected true or false' :
        size(variables.malformed) > 0 ? variables.malformed[0] :
        variables.conflicts.filter(problem, problem != '')[?0].orValue('')
    - name: image
      expression: |-
        "gantry:0.11.0"
    - name: secrets
      expression: |-
        ['xds-tls', 'upstream-ca', 'credentials'].filter(name, variables.settings[name + '-secret'] != '' &&
          (name != 'xds-tls' || variables.settings.xds != '') &&
          (name != 'credentials' || variables.settings['grpc-port'] != '' || size(variables.popGroups) > 0))
    - name: brokerPorts
      expression: |-
        variables.settings['broker-ports'] != 'auto' ? variables.settings['broker-ports'] :
        variables.reservedPorts.exists(port, 19700 <= port && port <= 19763) ? '' : '19700-19763'
    - name: args
      expression: |-
        [
          'proxy',
          variables.settings.xds != '' ? '--xds=' + variables.settings.xds : '--namesrv=' + variables.settings['name-servers'],
          '--listen=' + variables.address,
          '--admin-listen=' + (variables.settings['expose-admin'] == 'true' ? ':' : '127.0.0.1:') + variables.settings['admin-port'],
          '--admin-drain-from=127.0.0.1'
        ] +
        (variables.brokerPorts == '' ? [] : ['--broker-ports=' + variables.brokerPorts]) +
        variables.renames.map(r, '--consumer-group=' + r.join('=')) +
        variables.settings['pull-via-pop'].split(',').filter(group, group != '').map(group, '--pull-via-pop=' + group) +
        variables.orderlyGroups.map(group, '--pull-via-pop-orderly=' + group) +
        variables.unorderedGroups.map(group, '--pull-via-pop-unordered=' + group) +
        (variables.settings['pull-via-pop-concurrency'] == '' ? [] :
          ['--pull-via-pop-concurrency=' + variables.settings['pull-via-pop-concurrency']]) +
        (size(variables.popGroups) > 0 && 'credentials' in variables.secrets ?
          ['--pull-via-pop-credentials=/etc/gantry/credentials/credentials'] : []) +
        (variables.settings['grpc-port'] == '' ? [] :
          ['--grpc-listen=127.0.0.1:' + variables.settings['grpc-port']] +
          (variables.settings['grpc-invisible'] == '' ? [] : ['--grpc-invisible=' + variables.settings['grpc-invisible']]) +
          ('credentials' in variables.secrets ?
            ['--grpc-credentials=/etc/gantry/credentials/credentials', '--acl=false'] : [])) +
        ('xds-tls' in variables.secrets ? [
          '--xds-tls-ca=/etc/gantry/xds-tls/ca.crt',
          '--xds-tls-cert=/etc/gantry/xds-tls/tls.crt',
          '--xds-tls-key=/etc/gantry/xds-tls/tls.key'
        ] : []) +
        ('upstream-ca' in variables.secrets ? ['--upstream-tls-ca=/etc/gantry/upstream-ca/ca.crt'] : []) +
        []
    - name: resources
      expression: |-
        {'requests': '-request', 'limits': '-limit'}.transformMap(kind, suffix,
          ['cpu', 'memory'].transformMapEntry(i, name, variables.settings[name + suffix] != '',
            {name: variables.settings[name + suffix]}))
    - name: probe
      expression: "['/usr/bin/gantry', 'sidecar', 'probe', '--admin=127.0.0.1:' + variables.settings['admin-port']]"
    - name: sidecar
      expression: |-
        {
          'name': dyn('gantry-sidecar'),
          'image': dyn(variables.image),
          'imagePullPolicy': dyn('IfNotPresent'),
          'restartPolicy': dyn('Always'),
          'args': dyn(variables.args),
          'ports': dyn(variables.settings['expose-admin'] != 'true' ? [] :
            [{'name': dyn('gantry-admin'), 'containerPort': dyn(int(variables.settings['admin-port']))}]),
          'startupProbe': dyn({
            'exec': dyn({'command': variables.probe + (variables.settings['wait-for-routes'] == 'true' ? ['--ready'] : [])}),
            'periodSeconds': dyn(1), 'timeoutSeconds': dyn(5), 'failureThreshold': dyn(300)
          }),
          'livenessProbe': dyn({
            'exec': dyn({'command': variables.probe}),
            'periodSeconds': dyn(30), 'timeoutSeconds': dyn(10), 'failureThreshold': dyn(3)
          }),
          'resources': dyn(variables.resources),
          'securityContext': dyn({
            'runAsNonRoot': dyn(true),
            'runAsUser': variables.settings['run-as-user'] == '' ? dyn(null) : dyn(int(variables.settings['run-as-user'])),
            'allowPrivilegeEscalation': dyn(false),
            'readOnlyRootFilesystem': dyn(true),
            'capabilities': dyn({'drop': ['ALL']}),
            'seccompProfile': dyn({'type': 'RuntimeDefault'})
          }),
          'volumeMounts': dyn(variables.secrets.map(name,
            {'name': dyn('gantry-sidecar-' + name), 'mountPath': dyn('/etc/gantry/' + name), 'readOnly': dyn(true)}))
        }
    # These three mirror src/mesh/injection/istio.cc.
    - name: otherInitNames
      expression: variables.initContainers.map(c, string(c.name)).filter(name, !(name in variables.injectedNames))
    - name: position
      expression: |-
        !('istio-proxy' in variables.otherInitNames) ? '0' : string(variables.otherInitNames.transformList(i, name,
          name in ['istio-init', 'istio-validation', 'istio-proxy'], i + 1).reverse()[0])
    - name: meshUsers
      expression: |-
        variables.applications.exists(c, c.name == 'istio-proxy') ?
          variables.applications.filter(c, c.name == 'istio-proxy')
            .map(c, string(c.?securityContext.?runAsUser.orValue(0))).filter(user, !(user in ['0', '1337'])) :
        variables.applications.exists(c,
          string(c.?securityContext.?runAsUser.orValue(variables.pod.spec.?securityContext.?runAsUser.orValue(0))) == '1337') ?
          [string(variables.settings['run-as-user'])] : []
    - name: capture
      expression: |-
        {
          'name': dyn('gantry-capture'),
          'image': dyn(variables.image),
          'imagePullPolicy': dyn('IfNotPresent'),
          'args': dyn([
            'sidecar', 'capture',
            '--exempt-user=' + variables.settings['run-as-user'],
            '--redirect=' + variables.settings['capture-port'] + ':' + variables.settings.port
          ] + (variables.settings['capture-grpc-port'] == '' ? [] :
            ['--redirect=' + variables.settings['capture-grpc-port'] + ':' + variables.settings['grpc-port']]) +
            variables.meshUsers.map(user, '--mesh-user=' + user)),
          'resources': dyn(variables.resources),
          'securityContext': dyn({
            'runAsNonRoot': dyn(false),
            'runAsUser': dyn(0),
            'allowPrivilegeEscalation': dyn(false),
            'readOnlyRootFilesystem': dyn(true),
            'capabilities': dyn({'drop': ['ALL'], 'add': ['NET_ADMIN']}),
            'seccompProfile': dyn({'type': 'RuntimeDefault'})
          })
        }
    - name: variable
      expression: "{'name': 'NAMESRV_ADDR', 'value': variables.address}"
    - name: volumes
      expression: variables.pod.spec.?volumes.orValue([])
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        # In this order: NAMESRV_ADDR; the removal of an earlier injection; the new containers and volumes.
        expression: |-
          variables.problem != '' ? [] :
          variables.pod.spec.?initContainers.orValue([]).transformList(i, c,
            size(c.?env.orValue([])) == 0 ?
              [JSONPatch{op: 'add', path: '/spec/initContainers/' + string(i) + '/env', value: [variables.variable]}] :
            !c.env.exists(e, e.name == 'NAMESRV_ADDR') ?
              [JSONPatch{op: 'add', path: '/spec/initContainers/' + string(i) + '/env/0', value: variables.variable}] :
            c.env.transformList(j, e, e.name == 'NAMESRV_ADDR' && ('--listen=' + e.?value.orValue('')) in variables.earlierArgs,
              JSONPatch{op: 'replace', path: '/spec/initContainers/' + string(i) + '/env/' + string(j), value: variables.variable})
          ).flatten() +
          variables.pod.spec.?containers.orValue([]).transformList(i, c,
            size(c.?env.orValue([])) == 0 ?
              [JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/env', value: [variables.variable]}] :
            !c.env.exists(e, e.name == 'NAMESRV_ADDR') ?
              [JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/env/0', value: variables.variable}] :
            c.env.transformList(j, e, e.name == 'NAMESRV_ADDR' && ('--listen=' + e.?value.orValue('')) in variables.earlierArgs,
              JSONPatch{op: 'replace', path: '/spec/containers/' + string(i) + '/env/' + string(j), value: variables.variable})
          ).flatten() +
          variables.initContainers.transformList(i, c, c.name in variables.injectedNames,
            JSONPatch{op: 'remove', path: '/spec/initContainers/' + string(i)}).reverse() +
          variables.volumes.transformList(i, v, v.name.startsWith('gantry-sidecar-'),
            JSONPatch{op: 'remove', path: '/spec/volumes/' + string(i)}).reverse() +
          (size(variables.initContainers) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/initContainers', value: []}]) +
          [JSONPatch{op: 'add', path: '/spec/initContainers/' + variables.position, value: variables.sidecar}] +
          (variables.captures ? [JSONPatch{op: 'add', path: '/spec/initContainers/' + variables.position, value: variables.capture}] : []) +
          (size(variables.volumes) > 0 ? [] : [JSONPatch{op: 'add', path: '/spec/volumes', value: []}]) +
          variables.secrets.transformList(i, name, JSONPatch{op: 'add', path: '/spec/volumes/' + string(i), value: {
            'name': dyn('gantry-sidecar-' + name),
            'secret': dyn({'secretName': variables.settings[name + '-secret']})
          }})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: gantry-sidecar
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  policyName: gantry-sidecar
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gantry-sidecar
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector: {}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}
  matchConditions:
    - name: changed
      expression: >-
        oldObject == null ||
        dyn(oldObject).?spec.?jobTemplate.?spec.?template.orValue(dyn(oldObject).?spec.?template.orValue(dyn(oldObject))) !=
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
    - name: labelled
      expression: >-
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
        .?metadata.?labels[?'gantry-sidecar/inject'].orValue('false') != 'false'
  variables:
    - name: pod
      expression: >-
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
    - name: label
      expression: variables.pod.?metadata.?labels[?'gantry-sidecar/inject'].orValue('false')
    - name: annotations
      expression: variables.pod.?metadata.?annotations.orValue({})
    - name: forms
      expression: |-
        {
          'addresses': {'pattern': r'^(([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))( *[;,] *([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])))*)$', 'expected': 'host:port;host:port'},
          'boolean': {'pattern': r'^(true|false)$', 'expected': 'true or false'},
          'count': {'pattern': r'^([1-9][0-9]{0,3}|10000)$', 'expected': 'a number from 1 to 10000'},
          'cpu': {'pattern': r'^([0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m)$', 'expected': 'a CPU quantity, such as 100m or 0.5'},
          'duration': {'pattern': r'^(([3-9]|[1-9][0-9]{1,2})s|([1-9]|[1-5][0-9]|60)m|1h)$', 'expected': 'a duration from 3s to 1h, such as 90s or 5m'},
          'groups': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'consumer groups, separated by commas'},
          'memory': {'pattern': r'^([1-9][0-9]{0,5}(\.[0-9]{1,3})?[MG]i?)$', 'expected': 'a memory quantity, such as 64Mi or 1Gi'},
          'port': {'pattern': r'^((102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'a port from 1024 to 65535'},
          'range': {'pattern': r'^(auto|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])-(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'auto or FROM-TO, such as 19700-19799'},
          'renames': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'GROUP=OTHER, such as billing=billing-canary, separated by commas'},
          'secret': {'pattern': r'^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?)$', 'expected': 'the name of a Secret'},
          'user': {'pattern': r'^(1[0-9]{9}|[1-9][0-9]{0,8})$', 'expected': 'a user ID from 1 to 1999999999'},
        }
    - name: table
      expression: |-
        {
          'admin-port': {'form': 'port', 'default': '19901', 'required': 'true'},
          'broker-ports': {'form': 'range', 'default': 'auto', 'required': 'false'},
          'capture': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'capture-grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'capture-port': {'form': 'port', 'default': '9876', 'required': 'true'},
          'consumer-groups': {'form': 'renames', 'default': '', 'required': 'false'},
          'cpu-limit': {'form': 'cpu', 'default': '', 'required': 'false'},
          'cpu-request': {'form': 'cpu', 'default': '50m', 'required': 'false'},
          'credentials-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'expose-admin': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'grpc-invisible': {'form': 'duration', 'default': '', 'required': 'false'},
          'grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'memory-limit': {'form': 'memory', 'default': '512Mi', 'required': 'false'},
          'memory-request': {'form': 'memory', 'default': '32Mi', 'required': 'false'},
          'name-servers': {'form': 'addresses', 'default': '', 'required': 'false'},
          'port': {'form': 'port', 'default': '19876', 'required': 'true'},
          'pull-via-pop': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-concurrency': {'form': 'count', 'default': '', 'required': 'false'},
          'pull-via-pop-orderly': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-unordered': {'form': 'groups', 'default': '', 'required': 'false'},
          'run-as-user': {'form': 'user', 'default': '19876', 'required': 'false'},
          'upstream-ca-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'wait-for-routes': {'form': 'boolean', 'default': 'true', 'required': 'true'},
          'xds': {'form': 'addresses', 'default': 'gantry-xds.gantry-system.svc:18000', 'required': 'false'},
          'xds-tls-secret': {'form': 'secret', 'default': '', 'required': 'false'},
        }
    - name: given
      expression: >-
        variables.annotations.filter(key, key.startsWith('gantry-sidecar/')).map(key, string(key).substring(15)).sort()
    - name: malformed
      expression: |-
        variables.given.map(name,
          !(name in variables.table) ? 'annotation gantry-sidecar/' + name + ' is unknown; see docs/mesh/sidecar.md' :
          [string(variables.annotations['gantry-sidecar/' + name])].all(value,
            value == '' && variables.table[name].required == 'false' ||
            size(value) <= 4096 && value.matches(variables.forms[variables.table[name].form].pattern)) ? '' :
          'annotation gantry-sidecar/' + name + ': expected ' + variables.forms[variables.table[name].form].expected
        ).filter(problem, problem != '')
    # A pod with pod-level resources has divided them among its containers, and the sidecar must fit within them.
    - name: podLevelDefaults
      expression: |-
        {'cpu-request': '0', 'cpu-limit': '', 'memory-request': '0', 'memory-limit': ''}.transformMap(name, value,
          variables.pod.spec.?resources.?limits[?name.split('-')[0]].hasValue() ||
          value == '0' && variables.pod.spec.?resources.?requests[?name.split('-')[0]].hasValue(), value)
    # An annotation that names the control plane replaces default name servers, and the other way round.
    - name: settings
      expression: |-
        variables.table.transformMap(name, setting, string(
          variables.annotations[?('gantry-sidecar/' + name)].orValue(
            name == 'xds' && variables.annotations[?'gantry-sidecar/name-servers'].orValue('') != '' ||
            name == 'name-servers' && variables.annotations[?'gantry-sidecar/xds'].orValue('') != '' ? '' :
            name in variables.podLevelDefaults ? variables.podLevelDefaults[name] : setting['default'])
        ).replace(' ', ''))
    - name: address
      expression: "'127.0.0.1:' + variables.settings.port"
    - name: captures
      expression: variables.settings.capture == 'true'
    - name: injectedNames
      expression: "['gantry-capture', 'gantry-sidecar']"
    - name: initContainers
      expression: variables.pod.spec.?initContainers.orValue([])
    - name: applications
      expression: >-
        variables.initContainers.filter(c, !(c.name in variables.injectedNames)) + variables.pod.spec.?containers.orValue([])
    # A NAMESRV_ADDR that points at the sidecar of an earlier injection is not the container's own.
    - name: earlierArgs
      expression: variables.initContainers.filter(c, c.name == 'gantry-sidecar')[?0].?args.orValue([])
    - name: bypassing
      expression: |-
        variables.applications.filter(c, !variables.captures && c.?env.orValue([]).exists(e,
          e.name == 'NAMESRV_ADDR' && e.?value.orValue('') != variables.address &&
          !(('--listen=' + e.?value.orValue('')) in variables.earlierArgs))).map(c, string(c.name))
    - name: renames
      expression: variables.settings['consumer-groups'].split(',').filter(r, r != '').map(r, r.split('='))
    - name: orderlyGroups
      expression: variables.settings['pull-via-pop-orderly'].split(',').filter(group, group != '')
    - name: unorderedGroups
      expression: variables.settings['pull-via-pop-unordered'].split(',').filter(group, group != '')
    - name: popGroups
      expression: >-
        variables.settings['pull-via-pop'].split(',').filter(group, group != '') + variables.orderlyGroups +
        variables.unorderedGroups
    - name: portSettings
      expression: |-
        (['port', 'admin-port', 'grpc-port'] + (variables.captures ? ['capture-port', 'capture-grpc-port'] : []))
          .filter(name, variables.settings[name] != '')
    - name: range
      expression: >-
        variables.settings['broker-ports'].split('-').filter(port, !(port in ['', 'auto'])).map(port, int(port))
    - name: declaredPorts
      expression: |-
        variables.applications.map(c, c.?ports.orValue([])
          .filter(p, p.?protocol.orValue('TCP') == 'TCP').map(p, int(p.?containerPort.orValue(0)))).flatten()
    # The proxy also keeps its broker ports clear of its VIP channel, which is 2 below its port.
    - name: reservedPorts
      expression: >-
        variables.declaredPorts + variables.portSettings.map(name, int(variables.settings[name])) +
        [int(variables.settings.port) - 2]
    - name: conflicts
      expression: |-
        [
          variables.pod.spec.?hostNetwork.orValue(false) ?
            'a pod with hostNetwork cannot have the sidecar, because the whole node could use its ports' : '',
          variables.pod.spec.?os.?name.orValue('') == 'windows' ? 'the sidecar does not run on Windows' : '',
          (variables.settings.xds == '') == (variables.settings['name-servers'] == '') ?
            'set exactly one of the annotations gantry-sidecar/xds and gantry-sidecar/name-servers' : '',
          variables.renames.exists(r, r[0] == r[1] || !variables.renames.exists_one(o, o[0] == r[0] || o[1] == r[1])) ?
            'annotation gantry-sidecar/consumer-groups: each group needs one new name of its own' : '',
          size(variables.renames) > 0 && size(variables.bypassing) > 0 ?
            'container ' + variables.bypassing[0] + ' has its own NAMESRV_ADDR, so its consumers would stay in their ' +
            'original groups; remove the variable or set gantry-sidecar/capture' : '',
          variables.orderlyGroups.exists(group, group in variables.unorderedGroups) ?
            'annotation gantry-sidecar/pull-via-pop-orderly: no group may also be in gantry-sidecar/pull-via-pop-unordered' : '',
          variables.captures && variables.settings['capture-grpc-port'] != '' && variables.settings['grpc-port'] == '' ?
            'annotation gantry-sidecar/capture-grpc-port needs gantry-sidecar/grpc-port' : '',
          variables.captures && (variables.settings['run-as-user'] == '' || variables.applications.exists(c,
            string(c.?securityContext.?runAsUser.orValue(variables.pod.spec.?securityContext.?runAsUser.orValue(0))) ==
              variables.settings['run-as-user'])) ?
            'capture needs a user ID that only the sidecar has; set gantry-sidecar/run-as-user' : '',
          size(variables.range) > 0 && (
            variables.range[1] - variables.range[0] < 3 ||
            variables.reservedPorts.exists(port, variables.range[0] <= port && port <= variables.range[1])) ?
            'annotation gantry-sidecar/broker-ports: expected at least 4 ports that the pod does not use otherwise' : ''
        ] + variables.portSettings.map(name,
          int(variables.settings[name]) in variables.declaredPorts ||
          !variables.portSettings.exists_one(other, variables.settings[other] == variables.settings[name]) ?
            'port ' + variables.settings[name] + ' has another use in this pod; change gantry-sidecar/' + name : ''
        ) + ['cpu', 'memory'].map(name,
          variables.settings[name + '-request'] != '' && variables.settings[name + '-limit'] != '' &&
          quantity(variables.settings[name + '-request']).isGreaterThan(quantity(variables.settings[name + '-limit'])) ?
            'gantry-sidecar/' + name + '-request is above gantry-sidecar/' + name + '-limit' : '')
    - name: problem
      expression: |-
        variables.label != 'true' ? 'label gantry-sidecar/inject: expected true or false' :
        size(variables.malformed) > 0 ? variables.malformed[0] :
        variables.conflicts.filter(problem, problem != '')[?0].orValue('')
  validations:
    - expression: variables.problem == ''
      messageExpression: variables.problem
    - expression: request.kind.kind != 'Pod' || variables.initContainers.exists(c, c.name == 'gantry-sidecar')
      message: >-
        the pod has the label gantry-sidecar/inject but no sidecar; the policy was only just installed, or a webhook
        added the label
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gantry-sidecar-warnings
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    namespaceSelector: {}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets]}
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}
  matchConditions:
    - name: changed
      expression: >-
        oldObject == null ||
        dyn(oldObject).?spec.?jobTemplate.?spec.?template.orValue(dyn(oldObject).?spec.?template.orValue(dyn(oldObject))) !=
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
    - name: unowned
      expression: "!has(object.metadata.ownerReferences)"
  variables:
    - name: pod
      expression: >-
        dyn(object).?spec.?jobTemplate.?spec.?template.orValue(dyn(object).?spec.?template.orValue(dyn(object)))
    - name: label
      expression: variables.pod.?metadata.?labels[?'gantry-sidecar/inject'].orValue('false')
    - name: annotations
      expression: variables.pod.?metadata.?annotations.orValue({})
    - name: forms
      expression: |-
        {
          'addresses': {'pattern': r'^(([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))( *[;,] *([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])))*)$', 'expected': 'host:port;host:port'},
          'boolean': {'pattern': r'^(true|false)$', 'expected': 'true or false'},
          'count': {'pattern': r'^([1-9][0-9]{0,3}|10000)$', 'expected': 'a number from 1 to 10000'},
          'cpu': {'pattern': r'^([0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m)$', 'expected': 'a CPU quantity, such as 100m or 0.5'},
          'duration': {'pattern': r'^(([3-9]|[1-9][0-9]{1,2})s|([1-9]|[1-5][0-9]|60)m|1h)$', 'expected': 'a duration from 3s to 1h, such as 90s or 5m'},
          'groups': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'consumer groups, separated by commas'},
          'memory': {'pattern': r'^([1-9][0-9]{0,5}(\.[0-9]{1,3})?[MG]i?)$', 'expected': 'a memory quantity, such as 64Mi or 1Gi'},
          'port': {'pattern': r'^((102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'a port from 1024 to 65535'},
          'range': {'pattern': r'^(auto|(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])-(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))$', 'expected': 'auto or FROM-TO, such as 19700-19799'},
          'renames': {'pattern': r'^([A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255}( *, *[A-Za-z0-9%|_+-]{1,255}=[A-Za-z0-9%|_+-]{1,255})*)$', 'expected': 'GROUP=OTHER, such as billing=billing-canary, separated by commas'},
          'secret': {'pattern': r'^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?)$', 'expected': 'the name of a Secret'},
          'user': {'pattern': r'^(1[0-9]{9}|[1-9][0-9]{0,8})$', 'expected': 'a user ID from 1 to 1999999999'},
        }
    - name: table
      expression: |-
        {
          'admin-port': {'form': 'port', 'default': '19901', 'required': 'true'},
          'broker-ports': {'form': 'range', 'default': 'auto', 'required': 'false'},
          'capture': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'capture-grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'capture-port': {'form': 'port', 'default': '9876', 'required': 'true'},
          'consumer-groups': {'form': 'renames', 'default': '', 'required': 'false'},
          'cpu-limit': {'form': 'cpu', 'default': '', 'required': 'false'},
          'cpu-request': {'form': 'cpu', 'default': '50m', 'required': 'false'},
          'credentials-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'expose-admin': {'form': 'boolean', 'default': 'false', 'required': 'true'},
          'grpc-invisible': {'form': 'duration', 'default': '', 'required': 'false'},
          'grpc-port': {'form': 'port', 'default': '', 'required': 'false'},
          'memory-limit': {'form': 'memory', 'default': '512Mi', 'required': 'false'},
          'memory-request': {'form': 'memory', 'default': '32Mi', 'required': 'false'},
          'name-servers': {'form': 'addresses', 'default': '', 'required': 'false'},
          'port': {'form': 'port', 'default': '19876', 'required': 'true'},
          'pull-via-pop': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-concurrency': {'form': 'count', 'default': '', 'required': 'false'},
          'pull-via-pop-orderly': {'form': 'groups', 'default': '', 'required': 'false'},
          'pull-via-pop-unordered': {'form': 'groups', 'default': '', 'required': 'false'},
          'run-as-user': {'form': 'user', 'default': '19876', 'required': 'false'},
          'upstream-ca-secret': {'form': 'secret', 'default': '', 'required': 'false'},
          'wait-for-routes': {'form': 'boolean', 'default': 'true', 'required': 'true'},
          'xds': {'form': 'addresses', 'default': 'gantry-xds.gantry-system.svc:18000', 'required': 'false'},
          'xds-tls-secret': {'form': 'secret', 'default': '', 'required': 'false'},
        }
    - name: given
      expression: >-
        variables.annotations.filter(key, key.startsWith('gantry-sidecar/')).map(key, string(key).substring(15)).sort()
    - name: malformed
      expression: |-
        variables.given.map(name,
          !(name in variables.table) ? 'annotation gantry-sidecar/' + name + ' is unknown; see docs/mesh/sidecar.md' :
          [string(variables.annotations['gantry-sidecar/' + name])].all(value,
            value == '' && variables.table[name].required == 'false' ||
            size(value) <= 4096 && value.matches(variables.forms[variables.table[name].form].pattern)) ? '' :
          'annotation gantry-sidecar/' + name + ': expected ' + variables.forms[variables.table[name].form].expected
        ).filter(problem, problem != '')
    # A pod with pod-level resources has divided them among its containers, and the sidecar must fit within them.
    - name: podLevelDefaults
      expression: |-
        {'cpu-request': '0', 'cpu-limit': '', 'memory-request': '0', 'memory-limit': ''}.transformMap(name, value,
          variables.pod.spec.?resources.?limits[?name.split('-')[0]].hasValue() ||
          value == '0' && variables.pod.spec.?resources.?requests[?name.split('-')[0]].hasValue(), value)
    # An annotation that names the control plane replaces default name servers, and the other way round.
    - name: settings
      expression: |-
        variables.table.transformMap(name, setting, string(
          variables.annotations[?('gantry-sidecar/' + name)].orValue(
            name == 'xds' && variables.annotations[?'gantry-sidecar/name-servers'].orValue('') != '' ||
            name == 'name-servers' && variables.annotations[?'gantry-sidecar/xds'].orValue('') != '' ? '' :
            name in variables.podLevelDefaults ? variables.podLevelDefaults[name] : setting['default'])
        ).replace(' ', ''))
    - name: address
      expression: "'127.0.0.1:' + variables.settings.port"
    - name: captures
      expression: variables.settings.capture == 'true'
    - name: injectedNames
      expression: "['gantry-capture', 'gantry-sidecar']"
    - name: initContainers
      expression: variables.pod.spec.?initContainers.orValue([])
    - name: applications
      expression: >-
        variables.initContainers.filter(c, !(c.name in variables.injectedNames)) + variables.pod.spec.?containers.orValue([])
    # A NAMESRV_ADDR that points at the sidecar of an earlier injection is not the container's own.
    - name: earlierArgs
      expression: variables.initContainers.filter(c, c.name == 'gantry-sidecar')[?0].?args.orValue([])
    - name: bypassing
      expression: |-
        variables.applications.filter(c, !variables.captures && c.?env.orValue([]).exists(e,
          e.name == 'NAMESRV_ADDR' && e.?value.orValue('') != variables.address &&
          !(('--listen=' + e.?value.orValue('')) in variables.earlierArgs))).map(c, string(c.name))
    - name: misplaced
      expression: |-
        ['labels', 'annotations'].map(kind, dyn(object.metadata)[?kind].orValue({}).filter(key,
          key.startsWith('gantry-sidecar/') && !variables.pod.?metadata[?kind][?key].hasValue()
        ).map(key, string(key))).flatten().sort()
    # A pod has been injected by now, so the sidecar's address there does not show that its author set it.
    - name: overridden
      expression: |-
        variables.applications.filter(c,
          c.?envFrom.orValue([]).exists(source, 'NAMESRV_ADDR'.startsWith(source.?prefix.orValue(''))) &&
          !c.?env.orValue([]).exists(e, e.name == 'NAMESRV_ADDR' &&
            (request.kind.kind != 'Pod' || e.?value.orValue('') != variables.address))).map(c, string(c.name))
  validations:
    - expression: size(variables.misplaced) == 0
      messageExpression: variables.misplaced[0] + ' has no effect here; move it to the pod template'
    - expression: variables.label != 'true' || size(variables.bypassing) == 0
      messageExpression: >-
        'container ' + variables.bypassing[0] + ' has its own NAMESRV_ADDR, and may bypass the sidecar'
    - expression: variables.label != 'true' || size(variables.overridden) == 0
      messageExpression: >-
        'container ' + variables.overridden[0] + ' has envFrom; the address of the sidecar overrides a NAMESRV_ADDR there'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gantry-sidecar
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  policyName: gantry-sidecar
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gantry-sidecar-warnings
  labels:
    app.kubernetes.io/component: sidecar
    app.kubernetes.io/instance: gantry-sidecar
    app.kubernetes.io/name: gantry-sidecar
    app.kubernetes.io/version: "0.11.0"
spec:
  policyName: gantry-sidecar-warnings
  validationActions: [Warn]
