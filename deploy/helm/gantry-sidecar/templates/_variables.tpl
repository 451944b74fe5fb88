{{- /*
CEL variables that all three policies share. They mirror src/mesh/injection/settings.cc and checks.cc. Variables are
evaluated on first use, so one that converts a setting is safe as long as `malformed` is tested first.
*/ -}}
{{- define "gantry-sidecar.settingVariables" -}}
{{- $table := include "gantry-sidecar.table" . | fromJson -}}
- name: pod
  expression: >-
    {{ include "gantry-sidecar.podOf" "object" }}
- name: label
  expression: variables.pod.?metadata.?labels[?'gantry-sidecar/inject'].orValue('false')
- name: annotations
  expression: variables.pod.?metadata.?annotations.orValue({})
- name: forms
  expression: |-
    {
      {{- range $name, $form := $table.forms }}
      '{{ $name }}': {'pattern': r'{{ $form.pattern }}', 'expected': '{{ $form.expected }}'},
      {{- end }}
    }
- name: table
  expression: |-
    {
      {{- range $name, $setting := $table.settings }}
      '{{ $name }}': {'form': '{{ $setting.form }}', 'default': '{{ $setting.default }}', 'required': '{{ $setting.required | default false }}'},
      {{- end }}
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
{{- end -}}

{{- /* Ends with `problem`: the first reason why the pod cannot be injected, or an empty string. */ -}}
{{- define "gantry-sidecar.checkVariables" -}}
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
{{- end -}}
