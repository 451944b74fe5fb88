// The triggers in words: the verdict over all of them, what a reading makes, what a state means. Pure.
import type { Maybe } from '../api';
import { delayProblems } from '../delay';
import { count, duration, isKnown, plural } from '../format';
import type { Level } from '../health';
import type { List, Metric, Problem, Replicas, Sample, Trigger, TriggerState } from './api';

export const STATES: Record<TriggerState, { name: string; tone: string; help: string }> = {
  error: { name: 'error', tone: 'tone-error', help: 'The last request failed: KEDA gets an error, and the HPA keeps its replicas' },
  active: { name: 'active', tone: 'tone-busy', help: 'The value is above the activation threshold: KEDA keeps at least one replica' },
  idle: { name: 'idle', tone: '', help: 'The value is at or below the activation threshold' },
  not_asked: { name: 'not polled', tone: 'tone-unknown', help: 'KEDA is not polling this trigger: it is new, deleted or paused, or KEDA cannot reach the scaler' },
};

export function total(list: List): number {
  return list.counts.error + list.counts.active + list.counts.idle + list.counts.not_asked;
}

export interface Verdict {
  level: Level;
  title: string;
}

export function verdictOf(list: List): Verdict {
  const { counts } = list;
  const all = total(list);
  const fail = counts.error === 1 ? 'fails' : 'fail';
  if (list.late > 0) {
    const failing = counts.error > 0 ? `, and ${count(counts.error)} ${fail}` : '';
    return { level: 'error', title: `${ofAll(list.late, all)} ${list.late === 1 ? 'is' : 'are'} late${failing}` };
  }
  if (counts.error > 0) return { level: 'error', title: `${ofAll(counts.error, all)} ${fail}` };
  if (list.silent > 0) return { level: 'unknown', title: `KEDA does not poll ${plural(list.silent, 'ScaledObject')}` };
  if (all === 0) return { level: 'idle', title: 'Waiting for the first request' };
  if (counts.not_asked === all) return { level: 'unknown', title: `${ofAll(all, all)} ${all === 1 ? 'is' : 'are'} not polled` };
  if (counts.active > 0) return { level: 'busy', title: `${ofAll(counts.active, all)} ${counts.active === 1 ? 'is' : 'are'} active` };
  if (list.peer_error) return { level: 'unknown', title: "Another replica's triggers are unknown" };
  if (list.below_activation > 0 || counts.not_asked > 0) return { level: 'idle', title: 'No polled trigger is above its activation threshold' };
  return { level: 'idle', title: 'Healthy, nothing waiting' };
}

function ofAll(some: number, all: number): string {
  if (some < all) return `${count(some)} of ${plural(all, 'trigger')}`;
  return all === 1 ? 'The only trigger' : `All ${plural(all, 'trigger')}`;
}

/** "shop/orders and 2 more: cannot reach ...". */
export function problemText(problem: Problem): string {
  const rest = problem.triggers > 1 ? ` and ${count(problem.triggers - 1)} more` : '';
  return `${problem.namespace}/${problem.name}${rest}: ${problem.error}`;
}

export function tabTitle(list: List, live: boolean): string {
  const all = total(list);
  const [some, what] = list.late > 0 ? [list.late, 'late'] : list.counts.error > 0 ? [list.counts.error, 'failing'] : [list.counts.active, 'active'];
  const text = `${count(some)} ${what} of ${count(all)} · Gantry scaler`;
  return live ? text : `(stale) ${text}`;
}

export function isAge(metric: Metric): boolean {
  return metric.name.endsWith('seconds');
}

/** In the metric's own unit: "1,234" or "12.5 s". */
export function amount(metric: Metric, v: number): string {
  if (isAge(metric)) return seconds(v);
  return metric.name === 'lag' ? count(v) : decimal(v);
}

/** A value without a unit, to the thousandths that the HPA counts in. */
export function decimal(v: number): string {
  return v.toLocaleString('en-US', { maximumFractionDigits: 3 });
}

/** What a trigger reads: "billing reads orders" or "prometheus: sum(up)". */
export function subjectText(trigger: Trigger): string {
  if (trigger.id === '') return 'names this scaler';
  if (trigger.subject) return `${trigger.source}: ${trigger.subject}`;
  if (!trigger.consumer_group && trigger.topics.length === 0) return trigger.source;
  return `${trigger.consumer_group || 'no group'} reads ${topicsText(trigger)}`;
}

/** A valid trigger without topics covers every topic of its group. */
export function topicsText(trigger: Trigger): string {
  return trigger.topics.join(', ') || (trigger.metrics.length > 0 ? 'all its topics' : 'no topic');
}

export function seconds(v: number): string {
  return v === 0 ? '0 s' : duration(v * 1000);
}

/** "1,234 messages at 300 a replica make 5 replicas". */
export function reckoning(metric: Metric): string {
  const unit = metric.name !== 'lag' ? '' : metric.value === 1 ? ' message' : ' messages';
  if (!isKnown(metric.value)) return `${metric.name} is unknown: ${metric.unknown}`;
  const what = `${metric.name}: ${amount(metric, metric.value)}${unit} at ${amount(metric, metric.target)} a replica`;
  return isKnown(metric.desired) ? `${what} make ${plural(metric.desired, 'replica')}` : what;
}

/** What the HPA says, and within which bounds; null when there is nothing to add to "unknown". */
export function hpaText(replicas: Replicas): string | null {
  if (!isKnown(replicas.current)) return null;
  const wants = isKnown(replicas.hpa_desired) ? ` and wants ${count(replicas.hpa_desired)}` : '';
  return `${replicas.hpa} has ${plural(replicas.current, 'replica')}${wants}${bounds(replicas, ', within ')}`;
}

/** "0–20". */
export function bounds(replicas: Replicas, before = ''): string {
  if (!isKnown(replicas.min) || !isKnown(replicas.max)) return '';
  return `${before}${count(replicas.min)}–${count(replicas.max)}`;
}

/** The longest wait now, in seconds. It is measured for a delay target, lagSecondsThreshold and observe mode. */
export function waitOf(trigger: Trigger): Maybe | 'not measured' {
  if (trigger.delay) return trigger.delay.wait_s;
  if (trigger.comparison) return trigger.comparison.real.wait_s;
  const age = metricNamed(trigger, 'lag-seconds');
  return age ? (age.measured ?? age.value) : 'not measured';
}

/** The delay target, or else each threshold for one replica. */
export function targets(trigger: Trigger): string[] {
  if (trigger.delay) return [seconds(trigger.delay.target_s)];
  if (trigger.formula) return ['formula'];
  return trigger.metrics.map((m) => `${amount(m, m.target)} a replica`);
}

/** What follows the current replicas: where they are heading, or would be. */
export function headingText(trigger: Trigger): string | null {
  const { current, hpa_desired: wanted } = trigger.replicas;
  if (trigger.observed) return isKnown(wanted) ? `would be ${trigger.comparison?.upper_bound ? 'at most ' : ''}${count(wanted)}` : null;
  if (!isKnown(current)) return isKnown(trigger.desired) && !trigger.formula ? `asks for ${count(trigger.desired)}` : null;
  return isKnown(wanted) && wanted !== current && !trigger.replicas.paused ? `scaling to ${count(wanted)}` : null;
}

/** Whether KEDA was ever told another number than was measured: then the chart shows both. */
export function tellsOther(history: Sample[]): boolean {
  return history.some((s) => s.lag !== s.measured);
}

/** The sentence under a row that something is wrong with; null: nothing is. An opened row's headline states the miss. */
export function complaint(trigger: Trigger, open = false): string | null {
  if (trigger.state === 'error') return trigger.error;
  const status = trigger.state === 'not_asked' ? null : trigger.delay;
  const delay = !status ? [] : open && trigger.summary === status.headline ? [status.warning] : delayProblems(status);
  return [trigger.replicas.problem, ...delay].filter((text) => text !== '').join('; ') || null;
}

/** Position on the time axis of a history: seconds before now (negative) -> "5 min ago". */
export function before(s: number): string {
  return s > -0.5 ? 'now' : `−${duration(Math.round(-s) * 1000)}`;
}

export function metricNamed(trigger: Trigger, name: string): Metric | undefined {
  return trigger.metrics.find((m) => m.name === name);
}
