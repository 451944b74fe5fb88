// The pure parts of the page of scaled objects: the address, the words.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { List, Metric, Trigger } from '../src/scaler/api';
import { changed, FIRST, keyOf, listPath, objectPath, parseHash, toHash } from '../src/scaler/query';
import { before, bounds, complaint, headingText, hpaText, problemText, reckoning, subjectText, tabTitle, tellsOther, targets, verdictOf, waitOf } from '../src/scaler/words';

const list = (counts: Partial<List['counts']>): List => ({
  now_ms: 0, counts: { error: 0, active: 0, idle: 0, not_asked: 0, ...counts }, late: 0, below_activation: 0, silent: 0, peer_error: '', problems: [], problems_left_out: 0, replicas_unknown: '', matched: 0, offset: 0, triggers: [],
});
const metric = (change: Partial<Metric>): Metric => ({ name: 'lag', value: 1234, measured: null, why_counted: '', why_short: '', target: 300, desired: 5, unknown: '', ...change });
const replicas: Trigger['replicas'] = { current: 2, hpa_desired: 3, min: 0, max: 20, hpa: 'keda-hpa-orders', paused: false, fallback: false, observed: '', problem: '', unknown: '' };
const trigger: Trigger = {
  namespace: 'shop', name: 'orders', id: 'workers/orders', source: 'rocketmq', subject: '', topics: ['orders'], consumer_group: 'workers', state: 'active', active: true, delay: null, metrics: [metric({})],
  summary: '', lag: 1234, late: false, observed: false, comparison: null, formula: '', desired: 5, replicas, error: '', notice: '', newest_error: '', newest_error_at_ms: null, asked_at_ms: 1, asked: 1, pushes: false,
};

test('GivenAnAddress_WhenReadAndWritten_ThenItIsTheSame', () => {
  const query = { q: 'a b&c', state: 'not_asked' as const, sort: 'lag' as const, reverse: true, offset: 200, open: keyOf(trigger) };
  assert.deepEqual(parseHash(toHash(query)), query);
  assert.equal(toHash(FIRST), '');
  assert.deepEqual(parseHash(''), FIRST);
});

test('GivenAnAddressThatMakesNoSense_WhenRead_ThenItIsTheFirstView', () => {
  assert.deepEqual(parseHash('#state=bad&sort=size&offset=-5'), FIRST);
  assert.equal(parseHash('#offset=1e99').offset, 0);
  assert.equal(parseHash('#offset=150').offset, 100);
});

test('GivenAQuery_WhenAsked_ThenThePathSaysIt', () => {
  assert.equal(listPath(FIRST), 'api/scaled-objects?limit=100');
  assert.equal(listPath({ ...FIRST, q: 'ö/', state: 'error', offset: 100 }), 'api/scaled-objects?q=%C3%B6%2F&state=error&offset=100&limit=100');
  assert.equal(objectPath(''), null);
  assert.equal(objectPath('shop'), null);
  assert.equal(objectPath('shop/orders'), null);
  assert.equal(objectPath('shop/orders/workers/a,b'), 'api/scaled-objects/shop/orders');
});

test('GivenASecondPage_WhenAnotherFilterIsChosen_ThenTheFirstPageIsShown', () => {
  assert.equal(changed({ ...FIRST, offset: 300 }, { state: 'error' }).offset, 0);
});

test('"nothing waiting" needs a reading of zero from every trigger', () => {
  for (const partial of [{ ...list({ idle: 3 }), below_activation: 1 }, list({ idle: 2, not_asked: 1 })])
    assert.equal(verdictOf(partial).title, 'No polled trigger is above its activation threshold');
  assert.equal(verdictOf({ ...list({ idle: 3 }), peer_error: 'timeout' }).level, 'unknown');
});

test('GivenCounts_WhenJudged_ThenTheWorstIsTheVerdict', () => {
  const rows: [Partial<List['counts']>, string, string][] = [
    [{}, 'idle', 'Waiting for the first request'],
    [{ idle: 3 }, 'idle', 'Healthy, nothing waiting'],
    [{ idle: 1999, active: 1 }, 'busy', '1 of 2,000 triggers is active'],
    [{ active: 2 }, 'busy', 'All 2 triggers are active'],
    [{ active: 1 }, 'busy', 'The only trigger is active'],
    [{ active: 2, idle: 2, error: 3 }, 'error', '3 of 7 triggers fail'],
    [{ not_asked: 2 }, 'unknown', 'All 2 triggers are not polled'],
    [{ not_asked: 1 }, 'unknown', 'The only trigger is not polled'],
  ];
  for (const [counts, level, title] of rows) assert.deepEqual(verdictOf(list(counts)), { level, title });
});

test('GivenTriggers_WhenPutInWords_ThenUnknownIsSaidWithItsReason', () => {
  assert.equal(reckoning(metric({})), 'lag: 1,234 messages at 300 a replica make 5 replicas');
  assert.equal(reckoning(metric({ value: 1, desired: 1 })), 'lag: 1 message at 300 a replica make 1 replica');
  assert.equal(reckoning(metric({ value: null, desired: null, unknown: 'no route' })), 'lag is unknown: no route');
  assert.equal(reckoning(metric({ name: 'lag-seconds', value: 75, target: 30, desired: 3 })), 'lag-seconds: 1 min 15 s at 30 s a replica make 3 replicas');
  assert.equal(hpaText(replicas), 'keda-hpa-orders has 2 replicas and wants 3, within 0–20');
  assert.equal(hpaText({ ...replicas, current: null }), null);
  assert.equal(hpaText({ ...replicas, hpa_desired: null, min: null }), 'keda-hpa-orders has 2 replicas');
  assert.equal(bounds({ ...replicas, max: null }), '');
  assert.equal(problemText({ error: 'no route', triggers: 3, namespace: 'shop', name: 'orders', id: '', observed: false }), 'shop/orders and 2 more: no route');
  assert.equal(before(-300), '−5 min');
  assert.equal(before(0), 'now');
  assert.equal(tabTitle(list({ error: 1, idle: 4 }), true), '1 failing of 5 · Gantry scaler');
  assert.equal(tabTitle(list({ active: 1, idle: 4 }), false), '(stale) 1 active of 5 · Gantry scaler');
});

test('late triggers lead the verdict, and have a filter', () => {
  assert.deepEqual(verdictOf({ ...list({ active: 4, error: 1 }), late: 2 }), { level: 'error', title: '2 of 5 triggers are late, and 1 fails' });
  assert.equal(verdictOf({ ...list({ active: 4, not_asked: 1 }), silent: 1 }).title, 'KEDA does not poll 1 ScaledObject');
  assert.equal(listPath({ ...FIRST, state: 'late' }), 'api/scaled-objects?late=true&limit=100');
});

test('a delay target shows its wait and its target, and an observed row what it would be', () => {
  const timely = { ...trigger, delay: { target_s: 30, wait_s: 4 } as Trigger['delay'] };
  assert.deepEqual([waitOf(timely), targets(timely)], [4, ['30 s']]);
  assert.deepEqual([waitOf(trigger), targets(trigger)], ['not measured', ['300 a replica']]);
  assert.equal(headingText(trigger), 'scaling to 3');
  assert.equal(headingText({ ...trigger, observed: true }), 'would be 3');
});

test('the reported value is charted only if it differs from the measured one', () => {
  const sample = { at_ms: 1, lag: 400, measured: 400, lag_seconds: null };
  assert.equal(tellsOther([sample, { ...sample, lag: null, measured: null }]), false);
  assert.equal(tellsOther([sample, { ...sample, measured: 1000 }]), true);
});

test('GivenATrigger_WhenSomethingIsWrong_ThenItsOwnErrorComesBeforeThatOfKubernetes', () => {
  assert.equal(complaint(trigger), null);
  assert.equal(complaint({ ...trigger, replicas: { ...replicas, problem: 'HPA: x' } }), 'HPA: x');
  assert.equal(complaint({ ...trigger, state: 'error', error: 'no route', replicas: { ...replicas, problem: 'HPA: x' } }), 'no route');
});

test('an opened row leaves the miss to its headline', () => {
  const delay = {
    target_s: 60, wait_s: 90, late_ratio: 1, missed: true, cause: 'catching_up', summary: 'missed', headline: 'Missed.', warning: '',
    replica_capacity: null, startup_s: null, pause_s: null,
  };
  const late = { ...trigger, delay, summary: delay.headline };
  assert.equal(complaint(late), 'missed');
  assert.equal(complaint(late, true), null);
  assert.equal(complaint({ ...late, delay: { ...delay, warning: '6 members' } }, true), '6 members');
  assert.equal(complaint({ ...late, summary: 'Observed only' }, true), 'missed');
});

test('triggers of other sources show their subject and fractional values', () => {
  assert.equal(subjectText(trigger), 'workers reads orders');
  assert.equal(subjectText({ ...trigger, source: 'kafka', topics: [] }), 'workers reads all its topics');
  assert.equal(subjectText({ ...trigger, source: 'prometheus', subject: 'sum(up)' }), 'prometheus: sum(up)');
  assert.match(reckoning(metric({ name: 'value', value: 0.75, target: 0.25, desired: 3 })), /^value: 0.75 at 0.25 /);
});
