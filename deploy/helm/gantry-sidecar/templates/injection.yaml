{{- /*
Adds the sidecar; src/mesh/injection/containers.cc and pod.cc do the same for `gantry inject`. A mutating policy cannot
give a reason for a rejection, so it leaves a pod with a problem unchanged, for checks.yaml to reject.

The values of a CEL map literal must have one type, hence dyn().
*/ -}}
{{- $name := include "gantry-sidecar.name" . -}}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "gantry-sidecar.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  # A second run would undo what webhooks have changed in the sidecar, such as its image.
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {{ toJson (.Values.namespaceSelector | default dict) }}
    objectSelector:
      matchLabels: {gantry-sidecar/inject: "true"}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
    {{- include "gantry-sidecar.settingVariables" . | nindent 4 }}
    {{- include "gantry-sidecar.checkVariables" . | nindent 4 }}
    - name: image
      expression: |-
        {{ include "gantry-sidecar.image" . | toJson }}
    - name: secrets
      expression: |-
        ['xds-tls', 'upstream-ca', 'credentials'].filter(name, variables.settings[name + '-secret'] != '' &&
          (name != 'xds-tls' || variables.settings.xds != '') &&
          (name != 'credentials' || variables.settings['grpc-port'] != '' || size(variables.popGroups) > 0))
    - name: brokerPorts
      expression: |-
        variables.settings['broker-ports'] != 'auto' ? variables.settings['broker-ports'] :
        {{- if regexMatch `"--broker-ports[="]` (toJson .Values.extraArgs) }}
        ''
        {{- else }}
        variables.reservedPorts.exists(port, 19700 <= port && port <= 19763) ? '' : '19700-19763'
        {{- end }}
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
        {{ toJson (concat (include "gantry-sidecar.logArgs" . | fromJsonArray) (.Values.extraArgs | default list) | default list) }}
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
          'imagePullPolicy': dyn('{{ .Values.image.pullPolicy }}'),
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
          'imagePullPolicy': dyn('{{ .Values.image.pullPolicy }}'),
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
          {{- range $list := list "initContainers" "containers" }}
          variables.pod.spec.?{{ $list }}.orValue([]).transformList(i, c,
            size(c.?env.orValue([])) == 0 ?
              [JSONPatch{op: 'add', path: '/spec/{{ $list }}/' + string(i) + '/env', value: [variables.variable]}] :
            !c.env.exists(e, e.name == 'NAMESRV_ADDR') ?
              [JSONPatch{op: 'add', path: '/spec/{{ $list }}/' + string(i) + '/env/0', value: variables.variable}] :
            c.env.transformList(j, e, e.name == 'NAMESRV_ADDR' && ('--listen=' + e.?value.orValue('')) in variables.earlierArgs,
              JSONPatch{op: 'replace', path: '/spec/{{ $list }}/' + string(i) + '/env/' + string(j), value: variables.variable})
          ).flatten() +
          {{- end }}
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
  name: {{ $name }}
  labels:
    {{- include "gantry-sidecar.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
