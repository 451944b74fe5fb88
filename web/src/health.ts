// The one-glance verdict: is it healthy, what is unknown, what needs a person. Pure.
import type { DelayTarget, Sample, State, Worker } from './api';
import { delayProblems } from './delay';
import { count, isKnown, plural } from './format';
import { lastSeconds } from './history';

/** From calm to urgent. */
export type Level = 'idle' | 'busy' | 'unknown' | 'error';

export interface Problem {
  level: 'unknown' | 'error';
  text: string;
  /** Id of the section of the page that tells more. */
  section: 'scaling' | 'workers' | 'groups' | 'figures';
}

export interface Verdict {
  level: Level;
  title: string;
  problems: Problem[];
}

const BROKEN_WORKERS = new Set(['backoff', 'failed']);

export function isBroken(worker: Worker): boolean {
  return BROKEN_WORKERS.has(worker.state);
}

/** Kafka has no in-flight or ready counts, so their totals do not exist either. */
export function readsKafka(state: State): boolean {
  return state.groups.some((group) => group.source === 'kafka');
}

export function problemsOf(state: State): Problem[] {
  const problems: Problem[] = [];
  const told = new Set<string>(); // a trigger and its group often fail for the same reason; once is enough
  for (const object of [...state.scaled_objects, ...state.scaled_jobs]) {
    if (object.last_error) {
      told.add(object.last_error);
      problems.push({ level: 'error', text: `${object.name}: ${object.last_error}`, section: 'scaling' });
    }
    for (const trigger of object.triggers) {
      if (trigger.error && trigger.error !== object.last_error) {
        told.add(trigger.error);
        problems.push({ level: 'unknown', text: `${object.name}, trigger ${trigger.name}: ${trigger.error}`, section: 'scaling' });
      }
    }
  }
  for (const delay of state.delay_targets) {
    for (const text of delayProblems(delay)) problems.push({ level: 'error', text: `${delay.name}: ${text}`, section: 'scaling' });
  }
  for (const job of state.scaled_jobs) {
    if (job.last_failure) problems.push({ level: 'error', text: `${count(job.failed)} of ${plural(job.failed + job.succeeded, 'finished job')} failed; ${job.last_failure}`, section: 'scaling' });
  }
  const broken = state.workers.filter(isBroken);
  if (broken.length > 0) {
    const first = broken[0]!;
    const rest = broken.length > 1 ? ` and ${count(broken.length - 1)} more` : '';
    const why = first.error || first.exit;
    problems.push({ level: 'error', text: `worker ${first.name}${rest} ${broken.length > 1 ? 'keep' : 'keeps'} failing${why ? `: ${why}` : ''}`, section: 'workers' });
  }
  if (state.load_error) problems.push({ level: 'error', text: state.load_error, section: 'scaling' });
  if (state.generator?.error) {
    problems.push({ level: 'error', text: `the burst cannot be sent now and is tried again: ${state.generator.error}`, section: 'figures' });
  }
  for (const group of state.groups) {
    if (group.problem) problems.push({ level: 'error', text: `${group.topic}/${group.group}: ${group.problem}`, section: 'groups' });
    for (const reason of group.unknown) {
      if (told.has(reason)) continue;
      problems.push({ level: 'unknown', text: `${group.topic}/${group.group}: ${reason}`, section: 'groups' });
    }
  }
  return problems;
}

/** A miss is reported only after it has lasted for a while, so the current wait counts too. */
function isWithinTarget(delay: DelayTarget): boolean {
  return delay.missed === false && isKnown(delay.wait_s) && delay.wait_s <= delay.target_s;
}

/** "group a", "groups a and b", "3 groups" */
function groupsText(names: string[]): string {
  return names.length > 2 ? plural(names.length, 'group') : `${names.length === 1 ? 'group' : 'groups'} ${names.join(' and ')}`;
}

/** Whose figures the sums and the oldest message are. Both are empty with a single group. */
export function ownersOf(state: State): { sums: string; oldest: string } {
  const names = [...new Set(state.groups.map((group) => group.group))];
  if (names.length < 2) return { sums: '', oldest: '' };
  const oldest = state.groups.reduce((a, b) => ((b.oldest_age_ms ?? 0) > (a.oldest_age_ms ?? 0) ? b : a));
  return { sums: `sum of ${groupsText(names)}`, oldest: `in group ${oldest.group}` };
}

function backlogTitle(lag: number, samples: Sample[]): string {
  const TREND_S = 5;
  const before = lastSeconds(samples, TREND_S)[0]?.lag;
  if (!isKnown(before) || lag === before) return 'Messages are waiting';
  return lag < before ? 'Working off a backlog' : 'The backlog is growing';
}

export function verdictOf(state: State, samples: Sample[] = []): Verdict {
  const problems = problemsOf(state);
  if (problems.some((p) => p.level === 'error')) return { level: 'error', title: 'Needs attention', problems };
  if (problems.length === 0 && !state.lag_watched) return { level: 'idle', title: 'Healthy', problems };
  if (problems.length > 0 || !isKnown(state.totals.lag)) return { level: 'unknown', title: 'Partly unknown', problems };
  if (state.totals.lag > 0 && state.delay_targets.length > 0 && state.delay_targets.every(isWithinTarget)) {
    const judged = [...new Set(state.delay_targets.map((delay) => delay.group))];
    const hasOthers = state.groups.some((group) => !judged.includes(group.group));
    return { level: 'busy', title: `Within the delay target${hasOthers ? `: ${groupsText(judged)}` : ''}`, problems };
  }
  if (state.totals.lag > 0) return { level: 'busy', title: backlogTitle(state.totals.lag, samples), problems };
  return { level: 'idle', title: 'Healthy, nothing waiting', problems };
}

/** Why the sums are unknown: the first reason, and how many more there are. */
export function whyUnknown(state: State): string {
  const reasons = state.groups.flatMap((g) => [...g.unknown, ...g.notes]);
  if (reasons.length === 0) return 'not read yet';
  return reasons.length === 1 ? reasons[0]! : `${reasons[0]} (and ${count(reasons.length - 1)} more)`;
}

/** The title of the browser tab: the backlog and the replicas, readable while the tab is in the background. */
export function tabTitle(state: State, live: boolean): string {
  const lag = state.lag_watched ? `${count(state.totals.lag)} waiting · ` : '';
  const text = `${lag}${plural(state.totals.replicas, 'replica')} · Gantry`;
  return live ? text : `(stale) ${text}`;
}
