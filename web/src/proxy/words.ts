// The mesh in words: the verdict over it, what is wrong with a broker, how long requests take. Pure.
import { count, duration, isKnown, plural, rate } from '../format';
import type { Level } from '../health';
import type { Broker, Cluster, FailureCount, Outage, Proxy, Xds } from './api';
import { xdsProblems } from './xds';

/** Why there is no rate. */
export const NO_RATE = 'known two seconds after the start';

export interface Verdict {
  level: Level;
  title: string;
  problems: string[];
}

export function connections(p: Proxy): number {
  return p.listeners.reduce((sum, l) => sum + l.connections, 0);
}

/** Further outages follow their causes, which must not be cut off. */
const OUTAGES_FIRST = 2;
/** The names in RocketMQ's ResponseCode of the failures that clients usually meet. */
const FAILURE_NAMES: Record<number, string> = {
  1: 'SYSTEM_ERROR', 2: 'SYSTEM_BUSY', 3: 'REQUEST_CODE_NOT_SUPPORTED', 13: 'MESSAGE_ILLEGAL', 14: 'SERVICE_NOT_AVAILABLE',
  16: 'NO_PERMISSION', 17: 'TOPIC_NOT_EXIST', 23: 'SUBSCRIPTION_PARSE_FAILED', 24: 'SUBSCRIPTION_NOT_EXIST', 25: 'SUBSCRIPTION_NOT_LATEST',
  26: 'SUBSCRIPTION_GROUP_NOT_EXIST', 29: 'INVALID_PARAMETER', 211: 'BROKER_NOT_EXIST', 215: 'FLOW_CONTROL', 1500: 'GO_AWAY',
};

const TOPIC_NOT_EXIST = 17;

function failureText(code: number): string {
  return code in FAILURE_NAMES ? `${FAILURE_NAMES[code]} (code ${code})` : `code ${code}`;
}

/** "SYSTEM_BUSY (code 2)", or with several codes "90 × SYSTEM_BUSY (code 2), 3 × code 99". */
export function failuresText(failures: FailureCount[]): string {
  return failures.map((f) => `${failures.length > 1 ? `${count(f.count)} × ` : ''}${failureText(f.code)}`).join(', ');
}

function outageText(outage: Outage, p: Proxy): string {
  const share = outage.failed >= outage.completed ? 'All' : `${count(outage.failed)} of ${count(outage.completed)}`;
  const rejecting = p.clusters.flatMap((c) => c.brokers).filter((b) => outage.requests === 'sends' && rejects(b)).map((b) => b.name);
  const brokers = rejecting.length > 0 ? ` Brokers that reject sends: ${rejecting.join(', ')}.` : '';
  const isMissing = outage.requests === 'lookups' && outage.by_code.some((f) => f.code === TOPIC_NOT_EXIST);
  const cause = isMissing ? ' No running broker has the topic: its broker is down, or it was never created.' : '';
  const clients = outage.clients.length > 0 ? ` Its clients include ${outage.clients.join(', ')}.` : '';
  return `${share} recent ${outage.requests} of topic ${outage.topic} failed with ${failuresText(outage.by_code)}.${cause}${brokers}${clients}`;
}

function rejects(broker: Broker): boolean {
  return isKnown(broker.rejected_rate) && broker.rejected_rate > 0;
}

/** Without requests, the proxy cannot tell whether a broker still responds. */
function isIdle(broker: Broker): boolean {
  const RECENT_MS = 5000;
  return broker.waiting === 0 && broker.active === 0 && !(isKnown(broker.responded_ago_ms) && broker.responded_ago_ms < RECENT_MS);
}

export function idleText(broker: Broker): string | null {
  if (broker.hidden || !isIdle(broker)) return null;
  return isKnown(broker.responded_ago_ms) ? `last responded ${duration(broker.responded_ago_ms)} ago` : 'no response yet';
}

export function problemsOf(p: Proxy): string[] {
  const discovery = p.xds ? xdsProblems(p.xds) : p.clusters.filter((c) => !c.answered).map((c) => `The name servers of ${c.name} do not answer (${c.name_servers}): ${c.brokers.length > 0 ? 'cached routes are in use' : 'nothing is known of it yet, and topics that may be there cannot be served'}.`);
  const problems = [...p.outages.slice(0, OUTAGES_FIRST).map((outage) => outageText(outage, p)), ...discovery];
  for (const cluster of p.clusters) {
    // Clients then get no route for their topics, so no request fails here.
    for (const name of cluster.missing_brokers) problems.push(`${name} of ${cluster.name} has left the name servers and does not respond. Only topics that also have another broker keep working. If it was removed on purpose, this notice ends within ten minutes.`);
    if (!p.xds && cluster.answered && cluster.brokers.length === 0) problems.push(`The name servers of ${cluster.name} list no broker.`);
    for (const broker of cluster.brokers) {
      const wrong = wrongWith(broker);
      if (wrong) problems.push(`${broker.name} of ${cluster.name} ${wrong}`);
    }
  }
  if (p.config_error) problems.push(`The configuration file is invalid, so the previous version stays in use: ${p.config_error}`);
  return [...problems, ...p.outages.slice(OUTAGES_FIRST).map((outage) => outageText(outage, p))];
}

/** "gives no answers: ..."; null: nothing is. */
export function wrongWith(broker: Broker): string | null {
  if (broker.hidden) return 'is not reached: another cluster has a broker of the same name. Give each a name of its own.';
  if (broker.master === null) return 'has no master: nothing can be sent to it.';
  if (broker.ejected) return `is unresponsive (${broker.master}): sends to it fail fast. Only topics that also have another broker keep working.`;
  if (broker.hangs) return `responds, but sends to it time out (${broker.master}): check its disk. Only topics that also have another broker keep working.`;
  return null;
}

export function verdictOf(p: Proxy): Verdict {
  const problems = problemsOf(p);
  const clients = connections(p);
  if (p.draining) return { level: 'unknown', title: clients > 0 ? `Draining: ${plural(clients, 'connection')} left` : 'Drained: no client is left, and it can be stopped (SIGTERM)', problems };
  if (!p.ready) return { level: 'error', title: `Not ready: ${p.why}`, problems };
  if (problems.length > 0) return { level: 'error', title: 'Needs attention', problems };
  if (clients === 0) return { level: 'idle', title: 'Ready, no clients connected', problems };
  if (p.requests_rate === 0) return { level: 'idle', title: `Idle, with ${plural(clients, 'connection')}`, problems };
  if (!isKnown(p.requests_rate)) return { level: 'idle', title: `Ready, with ${plural(clients, 'connection')}; the traffic is not known yet`, problems };
  return { level: 'busy', title: `Serving ${plural(clients, 'connection')}`, problems };
}

export function tabTitle(p: Proxy, live: boolean): string {
  const { level, title } = verdictOf(p);
  const text = level === 'error' ? title : isKnown(p.requests_rate) ? `${rate(p.requests_rate)} requests/s` : title;
  return `${live ? '' : '(stale) '}${text} · Gantry proxy`;
}

/** The state of a broker as a badge. */
export function stateOf(broker: Broker, cluster: Cluster, xds?: Xds): { name: string; tone: string } {
  if (broker.hidden) return { name: 'hidden', tone: 'tone-warn' };
  if (broker.master === null) return { name: 'no master', tone: 'tone-error' };
  if (broker.ejected) return { name: 'unresponsive', tone: 'tone-error' };
  if (broker.hangs) return { name: 'sends time out', tone: 'tone-error' };
  if (xds?.read_only_brokers.includes(broker.name)) return { name: 'read-only', tone: 'tone-warn' };
  if (!cluster.answered || xds?.stale_reason) return { name: 'cached', tone: 'tone-unknown' };
  if (rejects(broker)) return { name: 'rejects sends', tone: 'tone-warn' };
  return isIdle(broker) ? { name: 'idle', tone: 'tone-unknown' } : { name: 'serving', tone: '' };
}

/** 240 -> "0.24 ms"; from 10 ms on as everywhere. */
export function latency(us: number): string {
  if (us < 10_000) return `${Number((us / 1000).toPrecision(2))} ms`;
  return duration(us / 1000);
}

/** "99 % within 1 ms"; empty when nothing was answered. */
export function p99Text(mean_us: number | null, within_us: number | null): string {
  if (!isKnown(mean_us)) return '';
  return isKnown(within_us) ? `99 % within ${latency(within_us)}` : '99 % not within 10 s';
}

/** "90 %" of the writable queues. */
export function shareText(share: number | null): string {
  return isKnown(share) ? `${Number((share * 100).toFixed(1))} %` : 'no queues';
}

/** "queues by least request, tries 2 other brokers"; empty: the producer decides alone. */
export function sendingText(route: { balance: string; retries: number }): string {
  const parts = [];
  if (route.balance !== 'producer') parts.push(`queues by ${route.balance.replace('_', ' ')}`);
  if (route.retries > 0) parts.push(`tries ${plural(route.retries, 'other broker')}`);
  return parts.join(', ');
}

export function routeText(to: { cluster: string; subset: string; weight: number }[]): string {
  return to.map((d) => `${d.cluster}${d.subset ? ` (${d.subset})` : ''}${to.length > 1 ? `: ${count(d.weight)}` : ''}`).join(', ');
}
