// The page of replica sets: its address, its questions, its words.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Controller, Replica, ReplicaSet } from '../src/controller/api';
import { changed, electionsPath, FIRST, listPath, parseHash, setPath, toHash } from '../src/controller/query';
import { longestLog, nextSteps, replicaText, roleOf, verdictOf } from '../src/controller/words';

test('GivenAQuery_WhenWrittenIntoTheAddressAndReadAgain_ThenItIsTheSame', () => {
  for (const query of [FIRST, { q: 'a b&c', state: 'no_master' as const, sort: 'changed' as const, offset: 300, open: 'broker-a' }]) {
    assert.deepEqual(parseHash(toHash(query)), query);
  }
  assert.equal(toHash(FIRST), '');
});

test('GivenNonsenseInTheAddress_WhenRead_ThenItIsAsIfItWereAbsent', () => {
  assert.deepEqual(parseHash('#state=bad&sort=worse&offset=-3'), FIRST);
  assert.equal(parseHash('#offset=250').offset, 200);
  assert.equal(parseHash('#offset=1e99').offset, 0);
});

test('GivenAQuery_WhenAsked_ThenThePathsNameWhatTheServerKnows', () => {
  const query = { ...FIRST, q: 'orders', state: 'degraded' as const, offset: 100 };
  assert.equal(listPath(query), 'api/sets?sort=state&limit=100&search=orders&state=degraded&offset=100');
  assert.equal(electionsPath(query), 'api/elections?limit=30&search=orders');
  assert.equal(setPath('a/b'), 'api/sets/a%2Fb');
  assert.equal(setPath(''), null);
  assert.equal(changed(query, { q: 'x' }).offset, 0);
});

const controller = (change: Partial<Controller>): Controller => ({
  now_ms: 0, name: 'n0', address: 'a:1', group: 'g', ready: true, why: '', role: 'follower', term: 1, leader: 'n1', leader_address: 'b:1',
  commit_index: 1, applied_index: 1, brokers_alive: 0, alerts: [], members: [], broker_conf: null, sets: { total: 0, healthy: 0, degraded: 0, no_master: 0, new: 0, unknown: 0 }, ...change,
});

test('GivenWhatTheControllerSays_WhenJudged_ThenTheWorstIsTheTitle', () => {
  const sets = { total: 5, healthy: 2, degraded: 1, no_master: 1, new: 1, unknown: 0 };
  assert.deepEqual(verdictOf(controller({ role: null, leader: null })), { level: 'unknown', title: 'Waiting to join a group' });
  assert.deepEqual(verdictOf(controller({ leader: null, sets })), { level: 'error', title: 'No leader elected' });
  assert.deepEqual(verdictOf(controller({ sets })), { level: 'error', title: '1 of 5 sets has no master' });
  assert.deepEqual(verdictOf(controller({ sets: { ...sets, no_master: 0 } })), { level: 'busy', title: '1 of 5 sets is degraded' });
  assert.deepEqual(verdictOf(controller({ sets: { ...sets, no_master: 0, degraded: 0 } })), { level: 'busy', title: '1 of 5 sets has never had a master' });
  const one = { total: 1, healthy: 0, degraded: 0, no_master: 0, new: 0, unknown: 0 };
  assert.equal(verdictOf(controller({ sets: { ...one, new: 1 } })).title, 'The only set has never had a master');
  assert.deepEqual(verdictOf(controller({ sets: { ...one, unknown: 1 } })), { level: 'unknown', title: 'The only set has no heartbeat from the master yet' });
  assert.deepEqual(verdictOf(controller({ sets: { ...one, healthy: 1 } })), { level: 'idle', title: 'The only set is healthy' });
  assert.equal(verdictOf(controller({})).title, 'Waiting for the first broker');
});

test('GivenControllersThatAreSilentOrOneThatWasRemoved_WhenJudged_ThenThatIsTheTitleUnlessSetsAreWorse', () => {
  const member = (name: string, alive: boolean | null = true) => ({ id: 1, name, address: `${name}:1`, voter: true, alive, lag: 0 });
  const sets = { total: 2, healthy: 2, degraded: 0, no_master: 0, new: 0, unknown: 0 };
  const members = [member('n0'), member('n1'), member('n2', false)];
  assert.deepEqual(verdictOf(controller({ members, sets })), { level: 'busy', title: 'Controller n2 is unreachable' });
  assert.equal(verdictOf(controller({ members: [...members, member('n3', false)], sets })).title, 'Controllers n2, n3 are unreachable');
  assert.equal(verdictOf(controller({ members, sets: { ...sets, healthy: 1, no_master: 1 } })).level, 'error');
  assert.equal(verdictOf(controller({ members: [member('n0'), member('n1', null)], sets })).level, 'idle');
  assert.deepEqual(verdictOf(controller({ members: [member('n1')], sets })), { level: 'unknown', title: 'Removed from the group' });
});

test('GivenMembers_WhenNamed_ThenNobodyIsAFollowerOfNobody', () => {
  const member = { id: 2, name: 'n2', address: 'c:1', voter: true };
  assert.equal(roleOf(controller({}), { ...member, name: 'n1' }), 'leader');
  assert.equal(roleOf(controller({}), member), 'follower');
  assert.equal(roleOf(controller({ leader: null }), member), 'voter');
  assert.equal(roleOf(controller({}), { ...member, voter: false }), 'learner');
});

test('GivenASetWithoutAMaster_WhenOpened_ThenTheNextStepNamesWhoIsToBeStartedAndWhatTheOtherWayLoses', () => {
  const replica = (id: number, alive: boolean): Replica => ({ id, address: `b${id}:1`, alive, in_sync: false, fitness: 'unknown', epoch: null, max_offset: null });
  const set = (change: Partial<ReplicaSet>): ReplicaSet => ({
    cluster: 'c', set: 's', state: 'no_master', master_id: null, master_address: null, master_epoch: 2, sync_state_set_epoch: 3, in_sync: [1, 2],
    changed_at_ms: 1, replicas: [replica(1, false), replica(2, false), replica(3, false)], ...change,
  });
  const steps = (change: Partial<ReplicaSet>) => nextSteps(set(change), { leader_address: 'n0:9878' });
  assert.equal(steps({}).length, 1);
  assert.match(steps({})[0]!, /^Start one of the brokers 1 \(b1:1\), 2 \(b2:1\): it was in sync/);
  const alone = steps({ in_sync: [2], replicas: [replica(2, false), replica(3, true)] });
  assert.match(alone[0]!, /^Start broker 2 \(b2:1\)/);
  assert.match(alone[1]!, /Only if they are permanently lost: broker 3 \(b3:1\) is alive, but messages it has not replicated would be lost/);
  const behindOthers = [replica(1, false), { ...replica(2, true), epoch: 2, max_offset: 5 }, { ...replica(3, true), epoch: 2, max_offset: 9 }];
  assert.match(steps({ in_sync: [1], replicas: behindOthers })[1]!, /run: gantry controller elect s --broker-id 3 --force --endpoints n0:9878$/);
  assert.match(steps({ replicas: [replica(1, true)] })[0]!, /becomes master within seconds\. If not.*gantry controller elect s --endpoints n0:9878/);
  const odd = nextSteps(set({ set: "it's a|b", replicas: [replica(1, true)] }), { leader_address: '[::1]:9878' });
  assert.ok(odd[0]!.endsWith(`gantry controller elect 'it'\\''s a|b' --endpoints '[::1]:9878'`), odd[0]);
  const behind = steps({ replicas: [{ ...replica(1, true), epoch: 2, max_offset: 48_200_100 }, { ...replica(2, false), epoch: 2, max_offset: 48_204_900 }] });
  assert.match(behind.join(), /^Start broker 2 \(b2:1\)\. Broker 1 \(b1:1\) is alive, but is not elected/);
  assert.match(nextSteps(set({}), { leader_address: null })[0]!, /^Start the controllers/);
  const logs = set({ replicas: [48_200_100, 48_204_900].map((max_offset, i) => ({ ...replica(i + 1, false), epoch: 2, max_offset })) });
  assert.equal(replicaText(longestLog(logs)!), 'epoch 2, offset 48,204,900');
  assert.match(steps({ state: 'new' })[0]!, /Start a broker/);
  assert.deepEqual(steps({ state: 'healthy' }), []);
});
