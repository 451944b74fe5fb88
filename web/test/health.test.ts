import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DelayTarget, Group, ScaledJob, ScaledObject, State, Worker } from '../src/api';
import { ownersOf, problemsOf, tabTitle, verdictOf, whyUnknown } from '../src/health';
import { commandsFor } from '../src/next';

const group: Group = {
  topic: 'orders', group: 'workers', source: 'rocketmq', lag: 0, in_flight: 0, ready: 0, oldest_age_ms: 0, retry: 0, dlq: 0, consumers: 0, queues: [], unknown: [], notes: [], problem: '',
};
const object: ScaledObject = {
  name: 'orders', namespace: 'default', kind: 'ScaledObject', target: 'Deployment/orders', min: 0, max: 10, current: 0, desired: 0, paused: false, active: false,
  triggers: [{ name: 'lag', type: 'external', metric: 'lag', value: 0, target: 5, target_type: 'AverageValue', error: '', counted_as: null, why_counted: '' }], last_error: '', explanation: [], decided_at_ms: null,
};
const job: ScaledJob = {
  name: 'resize', namespace: 'default', strategy: 'default', min: 0, max: 8, running: 1, pending: 0, succeeded: 3, failed: 0, paused: false, active: true,
  triggers: [], last_error: '', last_failure: '', explanation: [], decided_at_ms: null,
};
const worker: Worker = { name: 'w-1', deployment: 'orders', state: 'running', pid: 1, restarts: 0, started_at_ms: 0, exit: '', error: '', output: [] };

function stateWith(change: Partial<State>, lag: number | null = 0): State {
  return {
    version: '0', command: 'gantry', now_ms: 0, mode: 'embedded', name_servers: ['127.0.0.1:9876'], uptime_s: 1, phase: '',
    generator: null, bootstrap_servers: '', lag_watched: true, load_error: '', load_phase: '', events: [], delay_targets: [], results: [],
    totals: { incoming: 0, sent: 0, consumed: 0, lag, in_flight: 0, ready: 0, oldest_age_ms: 0, replicas: 0, incoming_rate: 0, consume_rate: 0 },
    groups: [group], topics: [], scaled_objects: [object], scaled_jobs: [job], workers: [], ...change,
    sample: { t_s: 0, lag, in_flight: 0, oldest_age_ms: 0, replicas: 0, incoming: 0, sent: 0, consumed: 0, records_lag: null, rebalance: false, instances: [], waits_s: [], workloads: [] },
  };
}

test('GivenOnlyKafka_WhenCommandsAreOffered_ThenTheyNameItsCluster', () => {
  const state = stateWith({ mode: 'cluster', name_servers: [], bootstrap_servers: 'k:9092', groups: [{ ...group, source: 'kafka', group: 'a b' }] });
  assert.deepEqual(commandsFor(state).map((c) => c.command), ["gantry lag --bootstrap-server k:9092 --group 'a b' -o json", "gantry doctor --bootstrap-server k:9092 --group 'a b'"]);
});

test('GivenNothingWaiting_WhenJudged_ThenIdle', () => assert.equal(verdictOf(stateWith({})).level, 'idle'));
test('GivenABacklog_WhenJudged_ThenBusy', () => assert.equal(verdictOf(stateWith({}, 7)).level, 'busy'));
test('GivenAnUnknownSum_WhenJudged_ThenUnknownAndNotIdle', () => assert.equal(verdictOf(stateWith({}, null)).level, 'unknown'));

test('GivenABrokerThatDoesNotAnswer_WhenJudged_ThenTheReasonIsNamed', () => {
  const state = stateWith({ groups: [{ ...group, lag: null, unknown: ['broker-b: refused'] }] }, null);
  assert.equal(verdictOf(state).problems[0]!.text, 'orders/workers: broker-b: refused');
  assert.equal(whyUnknown(state), 'broker-b: refused');
});

test('GivenTheSameReasonInTriggerAndGroup_WhenListed_ThenItIsToldOnce', () => {
  const state = stateWith({
    groups: [{ ...group, unknown: ['broker-b: refused'] }],
    scaled_objects: [{ ...object, triggers: [{ ...object.triggers[0]!, value: null, error: 'broker-b: refused' }] }],
  }, null);
  assert.equal(problemsOf(state).length, 1);
});

test('GivenAWorkerInBackoff_WhenJudged_ThenErrorWinsOverUnknown', () => {
  const verdict = verdictOf(stateWith({ workers: [{ ...worker, state: 'backoff', exit: 'exit code 1' }] }, null));
  assert.equal(verdict.level, 'error');
  assert.equal(verdict.problems[0]!.text, 'worker w-1 keeps failing: exit code 1');
});

test('GivenAJobThatFailedLast_WhenJudged_ThenErrorUntilOneSucceeds', () => {
  const verdict = verdictOf(stateWith({ scaled_jobs: [{ ...job, failed: 1, last_failure: 'resize-4: DeadlineExceeded' }] }));
  assert.equal(verdict.level, 'error');
  assert.equal(verdict.problems[0]!.text, '1 of 4 finished jobs failed; resize-4: DeadlineExceeded');
  assert.equal(verdictOf(stateWith({ scaled_jobs: [{ ...job, failed: 1 }] })).level, 'idle');
});

test('GivenAFailedEvaluation_WhenJudged_ThenError', () => {
  assert.equal(verdictOf(stateWith({ scaled_objects: [{ ...object, last_error: 'no such topic' }] })).level, 'error');
});

test('GivenManyReasons_WhenSummed_ThenTheFirstAndTheirNumberAreTold', () => {
  assert.equal(whyUnknown(stateWith({ groups: [{ ...group, unknown: ['a', 'b', 'c'] }] })), 'a (and 2 more)');
});

test('GivenAnUnknownBacklog_WhenTheTabIsTitled_ThenItSaysUnknown', () => {
  assert.equal(tabTitle(stateWith({}, null), true), 'unknown waiting · 0 replicas · Gantry');
  assert.match(tabTitle(stateWith({}), false), /^\(stale\) /);
});

test('GivenAGroupThatHasNeverCommitted_WhenJudged_ThenThatIsANoteAndNoProblem', () => {
  const state = stateWith({ groups: [{ ...group, oldest_age_ms: null, notes: ['a: age: the group has never committed an offset'] }] }, 7);
  assert.deepEqual(verdictOf(state), { level: 'busy', title: 'Messages are waiting', problems: [] });
  assert.equal(whyUnknown(state), 'a: age: the group has never committed an offset');
});

test('GivenReplicasThatAreNoConsumers_WhenJudged_ThenThatNeedsAttention', () => {
  const verdict = verdictOf(stateWith({ groups: [{ ...group, problem: '4 replicas run, but none is a consumer of group workers' }] }, 7));
  assert.equal(verdict.level, 'error');
  assert.equal(verdict.problems[0]!.text, 'orders/workers: 4 replicas run, but none is a consumer of group workers');
});

test('GivenAClusterThatIsNotOurs_WhenCommandsAreOffered_ThenSendingComesLastAndWithAWarning', () => {
  const all = commandsFor(stateWith({ mode: 'cluster' }));
  assert.match(all.at(-1)!.what, /^On a test cluster only/);
  assert.match(commandsFor(stateWith({}))[0]!.command, /^gantry send/);
});

test('GivenSeveralNameServers_WhenACommandIsOffered_ThenTheShellDoesNotSplitIt', () => {
  const send = commandsFor(stateWith({ name_servers: ['a:9876', 'b:9876'] }))[0]!.command;
  assert.equal(send, "gantry send --namesrv 'a:9876;b:9876' --topic orders --count 1000");
});

test('GivenAGantryThatIsNotInThePath_WhenACommandIsOffered_ThenItHasItsPath', () => {
  const send = commandsFor(stateWith({ command: '/opt/my tools/gantry' }))[0]!.command;
  assert.equal(send, "'/opt/my tools/gantry' send --namesrv 127.0.0.1:9876 --topic orders --count 1000");
});

test('a backlog is worked off only while it shrinks', () => {
  const state = stateWith({}, 100);
  const title = (...lags: (number | null)[]) => verdictOf(state, lags.map((lag, i) => ({ ...state.sample, t_s: 4 * i, lag }))).title;
  assert.equal(title(0, 150, 100), 'Working off a backlog');
  assert.equal(title(500, 50, 100), 'The backlog is growing');
  assert.equal(title(null, 100), 'Messages are waiting');
});

test('a delay target decides whether a backlog needs attention', () => {
  const met = { namespace: 'default', name: 'orders', trigger: 'lag', group: 'workers', target_s: 20, wait_s: 5, late_ratio: 0, missed: false, cause: 'none', summary: 'met', warning: '' };
  const verdict = (change: Partial<DelayTarget>) => verdictOf(stateWith({ delay_targets: [{ ...met, ...change }] }, 5));
  assert.equal(verdict({}).title, 'Within the delay target');
  for (const change of [{ missed: null }, { wait_s: 32 }, { wait_s: null }]) {
    assert.equal(verdict(change).title, 'Messages are waiting');
  }
  assert.deepEqual(verdict({ missed: true, summary: 'missed', warning: '6 members' }).problems.map((p) => p.text), ['orders: missed', 'orders: 6 members']);
});

test('with several groups, the verdict and the figures say whose they are', () => {
  const met = { group: 'workers', target_s: 20, wait_s: 5, missed: false, warning: '' } as DelayTarget;
  const groups = [{ ...group, oldest_age_ms: 5_000 }, { ...group, group: 'others', oldest_age_ms: 27_000 }];
  const state = stateWith({ groups, delay_targets: [met] }, 5);
  assert.equal(verdictOf(state).title, 'Within the delay target: group workers');
  assert.deepEqual(ownersOf(state), { sums: 'sum of groups workers and others', oldest: 'in group others' });
  assert.deepEqual(ownersOf(stateWith({ groups: [group, { ...group, topic: 'returns' }] })), { sums: '', oldest: '' });
});
