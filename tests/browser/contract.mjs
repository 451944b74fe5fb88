// web/src/api.ts and those of the other pages as a check: what a server sends has every field of the contract, of the right kind, and no other.
// Kinds: n number, n? number or null, s string, s? string or null, b boolean, b? boolean or null; [x] list of x; {..} object, with $null
// also null.

const sample = { t_s: 'n', lag: 'n?', in_flight: 'n?', oldest_age_ms: 'n?', replicas: 'n', incoming: 'n?', sent: 'n?', consumed: 'n?',
  records_lag: 'n?', rebalance: 'b', instances: [{ name: 's', cpu_cores: 'n?', memory_bytes: 'n?', records_lag: 'n?' }], waits_s: ['n?'],
  workloads: [{ replicas: 'n', wait_s: 'n?', lag: 'n?', consumed: 'n?' }] };
const delay = { target_s: 'n', wait_s: 'n?', late_ratio: 'n?', missed: 'b?', cause: 's', summary: 's', warning: 's',
  headline: 's', replica_capacity: 'n?', startup_s: 'n?', pause_s: 'n?' };

export const history = { samples: [sample] };

export const state = {
  version: 's',
  command: 's',
  now_ms: 'n',
  mode: 's',
  name_servers: ['s'],
  bootstrap_servers: 's',
  lag_watched: 'b',
  load_error: 's',
  uptime_s: 'n',
  phase: 's',
  load_phase: 's',
  events: [{ t_s: 'n', text: 's' }],
  totals: {
    incoming: 'n?', sent: 'n?', consumed: 'n?', lag: 'n?', in_flight: 'n?', ready: 'n?', oldest_age_ms: 'n?', replicas: 'n', incoming_rate: 'n?', consume_rate: 'n?',
  },
  generator: { $null: true, topic: 's', total: 'n', sent: 'n', error: 's' },
  groups: [{
    topic: 's', group: 's', source: 's', lag: 'n?', in_flight: 'n?', ready: 'n?', oldest_age_ms: 'n?', retry: 'n?', dlq: 'n?', consumers: 'n?',
    queues: [{ broker: 's', queue_id: 'n', broker_offset: 'n?', consumer_offset: 'n?', lag: 'n?' }],
    unknown: ['s'], notes: ['s'], problem: 's',
  }],
  topics: [{ topic: 's', queues: 'n?', messages: 'n?', rate: 'n?' }],
  scaled_objects: [{
    name: 's', namespace: 's', kind: 's', target: 's', min: 'n', max: 'n', current: 'n', desired: 'n?', paused: 'b', active: 'b?',
    triggers: [{ name: 's', type: 's', metric: 's', value: 'n?', target: 'n?', target_type: 's', error: 's', counted_as: 'n?', why_counted: 's' }],
    last_error: 's',
    explanation: [{ key: 's', text: 's' }],
    decided_at_ms: 'n?',
  }],
  scaled_jobs: [{
    name: 's', namespace: 's', strategy: 's', min: 'n', max: 'n', running: 'n', pending: 'n', succeeded: 'n', failed: 'n', paused: 'b', active: 'b?',
    triggers: [{ name: 's', type: 's', metric: 's', value: 'n?', target: 'n?', target_type: 's', error: 's', counted_as: 'n?', why_counted: 's' }],
    last_error: 's', last_failure: 's',
    explanation: [{ key: 's', text: 's' }],
    decided_at_ms: 'n?',
  }],
  results: [{ name: 's', target_s: 'n', replicas: 'n', wait_s: 'n?', longest_wait_s: 'n?', late_ratio: 'n?', replica_seconds: 'n',
    change_count: 'n', longest_pause_s: 'n?', includes_handling: 'b' }],
  delay_targets: [{ ...delay, namespace: 's', name: 's', trigger: 's', group: 's' }],
  workers: [{ name: 's', deployment: 's', state: 's', pid: 'n?', restarts: 'n', started_at_ms: 'n?', exit: 's', error: 's', output: ['s'] }],
  sample,
};

const side = { replicas: 'n?', wait_s: 'n?', replica_hours: 'n', worst_wait_s: 'n?', late_ratio: 'n?' };
const trigger = {
  namespace: 's', name: 's', id: 's', source: 's', subject: 's', topics: ['s'], consumer_group: 's', state: 's', active: 'b?',
  metrics: [{ name: 's', value: 'n?', measured: 'n?', why_counted: 's', why_short: 's', target: 'n', desired: 'n?', unknown: 's' }],
  desired: 'n?',
  delay: { $null: true, ...delay },
  replicas: { current: 'n?', hpa_desired: 'n?', min: 'n?', max: 'n?', hpa: 's', paused: 'b', fallback: 'b', observed: 's', problem: 's', unknown: 's' },
  summary: 's', lag: 'n?', lag_seconds: 'n?', late: 'b', observed: 'b', formula: 's',
  comparison: { $null: true, seconds: 'n', upper_bound: 'b', real: side, predicted: side },
  error: 's', notice: 's', newest_error: 's', newest_error_at_ms: 'n?', asked_at_ms: 'n?', asked: 'n', pushes: 'b',
};

export const list = {
  now_ms: 'n',
  counts: { error: 'n', active: 'n', idle: 'n', not_asked: 'n' },
  problems: [{ error: 's', triggers: 'n', namespace: 's', name: 's', id: 's', observed: 'b' }],
  problems_left_out: 'n',
  late: 'n',
  below_activation: 'n',
  silent: 'n',
  peer_error: 's',
  replicas_unknown: 's',
  matched: 'n',
  offset: 'n',
  triggers: [trigger],
};

export const scaledObject = { now_ms: 'n', triggers: [{ ...trigger, history: [{ at_ms: 'n', lag: 'n?', measured: 'n?', lag_seconds: 'n?', wait_s: 'n?', replicas: 'n?', predicted_replicas: 'n?', predicted_wait_s: 'n?' }] }] };

export const controller = {
  now_ms: 'n', name: 's', address: 's', group: 's', ready: 'b', why: 's', role: 's?', term: 'n?', leader: 's?', leader_address: 's?',
  commit_index: 'n?', applied_index: 'n?', brokers_alive: 'n',
  alerts: [{ kind: 's', critical: 'b', message: 's', advice: 's' }],
  members: [{ id: 'n', name: 's', address: 's', voter: 'b', alive: 'b?', lag: 'n?' }],
  sets: { total: 'n', healthy: 'n', degraded: 'n', no_master: 'n', new: 'n', unknown: 'n' },
  broker_conf: 's?',
};

const election = { at_ms: 'n', epoch: 'n', old_master: 'n?', new_master: 'n?', reason: 's', unclean: 'b', line: 's' };
const replicaSet = {
  cluster: 's', set: 's', state: 's', master_id: 'n?', master_address: 's?', master_epoch: 'n', sync_state_set_epoch: 'n', in_sync: ['n'],
  changed_at_ms: 'n?',
  replicas: [{ id: 'n', address: 's', alive: 'b?', in_sync: 'b', fitness: 's', epoch: 'n?', max_offset: 'n?' }],
};

export const sets = { total: 'n', matching: 'n', offset: 'n', sets: [replicaSet] };
export const openSet = { ...replicaSet, elections: [election], candidates: [{ id: 'n', verdict: 's', line: 's' }] };
export const elections = { elections: [{ ...election, cluster: 's', set: 's' }] };

export const proxy = {
  now_ms: 'n', ready: 'b', why: 's', draining: 'b', config_error: 's?', rates_over_ms: 'n?', requests_rate: 'n?', failures_rate: 'n?',
  outages: [{ topic: 's', requests: 's', failed: 'n', completed: 'n', by_code: [{ code: 'n', count: 'n' }], clients: ['s'] }],
  listeners: [{ address: 's', broker: 's?', connections: 'n', refused: 'n' }],
  clusters: [{
    name: 's', name_servers: 's', answered: 'b', missing_brokers: ['s'],
    brokers: [{ name: 's', master: 's?', slaves: 'n', hidden: 'b', ejected: 'b', hangs: 'b', connections: 'n', active: 'n', waiting: 'n', requests_rate: 'n?', unanswered_rate: 'n?', rejected_rate: 'n?', responded_ago_ms: 'n?' }],
  }],
  routes: [{ name: 's', match: 's', to: [{ cluster: 's', subset: 's', weight: 'n' }], balance: 's', retries: 'n' }],
};

const topic = {
  topic: 's', clusters: ['s'], sends_rate: 'n?', reads_rate: 'n?', failures_rate: 'n?', send_mean_us: 'n?', send_p99_within_us: 'n?', requests: 'n', failures: 'n',
};
export const topics = { total: 'n', failing: 'n', matching: 'n', offset: 'n', topics: [topic] };
export const openTopic = {
  ...topic,
  by_request: [{ request: 's', cluster: 's?', rate: 'n?', failures_rate: 'n?', mean_us: 'n?', p99_within_us: 'n?', active: 'n', requests: 'n', failures: 'n', failures_by_code: [{ code: 'n', count: 'n' }] }],
};

const KINDS = { n: 'number', s: 'string', b: 'boolean' };

/** Every way in which value differs from shape, as "totals.lag: expected a number or null, got undefined". */
export function differences(value, shape, path = '') {
  if (typeof shape === 'string') {
    if (value === null && shape.endsWith('?')) return [];
    const kind = KINDS[shape[0]];
    if (typeof value === kind) return [];
    const got = value === null ? 'null' : typeof value;
    return [`${path}: expected a ${kind}${shape.endsWith('?') ? ' or null' : ''}, got ${got}`];
  }
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return [`${path}: expected a list`];
    return value.flatMap((item, i) => differences(item, shape[0], `${path}[${i}]`));
  }
  const { $null: nullable, ...fields } = shape;
  if (value === null && nullable) return [];
  if (value === null || typeof value !== 'object' || Array.isArray(value)) return [`${path}: expected an object`];
  const at = (key) => (path ? `${path}.${key}` : key);
  return [
    ...Object.keys(fields).flatMap((key) => (key in value ? differences(value[key], fields[key], at(key)) : [`${at(key)}: missing`])),
    ...Object.keys(value).filter((key) => !(key in fields)).map((key) => `${at(key)}: not in the contract`),
  ];
}
