// The page of the proxy: its address, its questions, its words.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Broker, Cluster, Proxy } from '../src/proxy/api';
import { FIRST, listPath, parseHash, toHash, topicPath } from '../src/proxy/query';
import { idleText, latency, p99Text, routeText, sendingText, shareText, stateOf, tabTitle, verdictOf } from '../src/proxy/words';

const broker = (change: Partial<Broker> = {}): Broker => ({
  name: 'broker-a', master: '10.0.0.1:10911', slaves: 0, hidden: false, ejected: false, connections: 1, active: 0, waiting: 0, requests_rate: 1, unanswered_rate: 0,
  rejected_rate: 0, responded_ago_ms: 100, ...change,
});
const cluster = (change: Partial<Cluster> = {}): Cluster => ({ name: 'blue', name_servers: 'ns1:9876', answered: true, missing_brokers: [], brokers: [broker()], ...change });
const proxy = (change: Partial<Proxy> = {}): Proxy => ({
  now_ms: 0, ready: true, why: 'LIVE', draining: false, config_error: null, rates_over_ms: 2000, requests_rate: 12, failures_rate: 0, outages: [],
  listeners: [{ address: '0.0.0.0:8080', broker: null, connections: 3, refused: 0 }], clusters: [cluster()], routes: [], ...change,
});

test('GivenAQuery_WhenWrittenIntoTheAddressAndReadAgain_ThenItIsTheSame', () => {
  for (const query of [FIRST, { q: 'a b&c', state: 'failing' as const, sort: 'failures' as const, offset: 300, open: '%RETRY%workers' }]) {
    assert.deepEqual(parseHash(toHash(query)), query);
  }
  assert.deepEqual(parseHash('#state=bad&sort=worse&offset=-3'), FIRST);
  assert.equal(listPath({ ...FIRST, q: 'orders', state: 'failing' }), 'api/topics?sort=rate&limit=100&search=orders&state=failing');
  assert.equal(topicPath('%RETRY%workers'), 'api/topics/%25RETRY%25workers');
  assert.equal(topicPath(''), null);
});

test('GivenWhatTheProxySays_WhenJudged_ThenTheWorstIsTheTitleAndEachProblemSaysWhatFollows', () => {
  assert.deepEqual(verdictOf(proxy()), { level: 'busy', title: 'Serving 3 connections', problems: [] });
  assert.equal(verdictOf(proxy({ requests_rate: null })).level, 'idle');
  assert.equal(verdictOf(proxy({ listeners: [] })).title, 'Ready, no clients connected');
  assert.equal(verdictOf(proxy({ draining: true, ready: false, why: 'draining' })).title, 'Draining: 3 connections left');
  assert.deepEqual(verdictOf(proxy({ ready: false, why: 'no name server has answered yet', clusters: [] })), { level: 'error', title: 'Not ready: no name server has answered yet', problems: [] });
  const problems = (change: Partial<Proxy>) => verdictOf(proxy(change)).problems.join('\n');
  assert.match(problems({ clusters: [cluster({ answered: false })] }), /name servers of blue do not answer \(ns1:9876\)/);
  assert.match(problems({ clusters: [cluster({ brokers: [broker({ ejected: true })] })] }), /broker-a of blue is unresponsive/);
  assert.match(problems({ clusters: [cluster({ brokers: [broker({ master: null })] })] }), /has no master/);
  assert.match(problems({ clusters: [cluster({ brokers: [broker({ hidden: true })] })] }), /same name/);
  assert.match(problems({ clusters: [cluster({ missing_brokers: ['broker-b'] })] }), /^broker-b of blue has left the name servers/);
  assert.equal(problems({ clusters: [cluster({ brokers: [] })] }), 'The name servers of blue list no broker.');
  assert.match(problems({ config_error: 'mesh.yaml:3: unknown cluster' }), /stays in use: mesh\.yaml:3/);
});

test('a topic whose sends fail needs attention, and a broker without requests is only idle', () => {
  const outages = [{ topic: 'orders', requests: 'sends' as const, failed: 7, completed: 7, by_code: [{ code: 13, count: 7 }], clients: [] }];
  const verdict = verdictOf(proxy({ outages, clusters: [cluster({ brokers: [broker({ rejected_rate: 3.5 })] })] }));
  assert.equal(verdict.title, 'Needs attention');
  assert.deepEqual(verdict.problems, ['All recent sends of topic orders failed with MESSAGE_ILLEGAL (code 13). Brokers that reject sends: broker-a.']);
  const silent = broker({ responded_ago_ms: 35_000 });
  assert.deepEqual([stateOf(silent, cluster()).name, idleText(silent)], ['idle', 'last responded 35 s ago']);
  assert.equal(stateOf({ ...silent, waiting: 4 }, cluster()).name, 'serving');
  assert.equal(verdictOf(proxy({ requests_rate: 0 })).title, 'Idle, with 3 connections');
});

test('an outage names each code and some clients, and says why a topic can be missing', () => {
  const outages = [
    { topic: 'orders', requests: 'sends' as const, failed: 100, completed: 300, by_code: [{ code: 14, count: 90 }, { code: 99, count: 10 }], clients: ['10.1.0.7', '10.1.0.8'] },
    { topic: 'payments', requests: 'lookups' as const, failed: 4, completed: 4, by_code: [{ code: 17, count: 4 }], clients: [] },
  ];
  assert.deepEqual(verdictOf(proxy({ outages })).problems, [
    '100 of 300 recent sends of topic orders failed with 90 × SERVICE_NOT_AVAILABLE (code 14), 10 × code 99. Its clients include 10.1.0.7, 10.1.0.8.',
    'All recent lookups of topic payments failed with TOPIC_NOT_EXIST (code 17). No running broker has the topic: its broker is down, or it was never created.',
  ]);
});

test('GivenABroker_WhenItsClusterIsSilent_ThenItIsNotCalledServing', () => {
  assert.equal(stateOf(broker(), cluster()).name, 'serving');
  assert.equal(stateOf(broker(), cluster({ answered: false })).name, 'cached');
  assert.equal(stateOf(broker({ ejected: true }), cluster()).name, 'unresponsive');
});

test('GivenNumbers_WhenShown_ThenUnknownIsNotZero', () => {
  assert.equal(latency(240), '0.24 ms');
  assert.equal(latency(4_567), '4.6 ms');
  assert.equal(latency(1_500_000), '1.5 s');
  assert.equal(p99Text(240, 300), '99 % within 0.3 ms');
  assert.equal(p99Text(240, null), '99 % not within 10 s');
  assert.equal(p99Text(null, null), '');
  assert.equal(shareText(0.9), '90 %');
  assert.equal(shareText(null), 'no queues');
  assert.equal(routeText([{ cluster: 'blue', subset: '', weight: 90 }, { cluster: 'green', subset: 'zone b', weight: 10 }]), 'blue: 90, green (zone b): 10');
  assert.equal(sendingText({ balance: 'least_request', retries: 2 }), 'queues by least request, tries 2 other brokers');
  assert.equal(sendingText({ balance: 'producer', retries: 0 }), '');
  assert.equal(tabTitle(proxy({ requests_rate: null }), false), '(stale) Ready, with 3 connections; the traffic is not known yet · Gantry proxy');
});
