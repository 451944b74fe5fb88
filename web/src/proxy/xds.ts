// The xDS client's state in words. Pure.
import { duration, isKnown } from '../format';
import type { Xds, XdsBroker, XdsTopic } from './api';

export interface Badge {
  name: string;
  tone: string;
}

export function xdsProblems(xds: Xds): string[] {
  const problems: string[] = [];
  if (xds.stale_reason !== null) {
    const since = isKnown(xds.disconnected_ms) ? ` for ${duration(xds.disconnected_ms)}` : '';
    problems.push(`Routes are stale${since}: ${xds.stale_reason}. Loaded topics keep working.`);
  }
  for (const topic of xds.topics) {
    if (topic.problem !== null && topic.state !== 'loading') problems.push(`Topic ${topic.topic}: ${topic.problem}.`);
  }
  return problems;
}

export function topicBadge(topic: XdsTopic): Badge {
  switch (topic.state) {
    case 'loading': return { name: 'loading', tone: 'tone-busy' };
    case 'missing': return { name: 'does not exist', tone: '' };
    case 'unavailable': return { name: 'unavailable', tone: 'tone-error' };
    case 'ready': return topic.stale ? { name: 'stale', tone: 'tone-warn' } : { name: 'current', tone: 'tone-ok' };
  }
}

/** What the broker does not allow for a topic; null if it serves both sends and reads. */
export function restriction(broker: XdsBroker): string | null {
  if (broker.write_queues > 0) return broker.read_queues > 0 ? null : 'write-only';
  return broker.read_queues > 0 ? 'read-only' : 'out of service';
}
