// Sets and controllers in words: the verdict over all of them, what a state means. Pure.
import { count, isKnown, plural } from '../format';
import type { Level } from '../health';
import { shellWord } from '../shell';
import type { Controller, Replica, ReplicaSet, SetState } from './api';

export const STATES: Record<SetState, { name: string; tone: string; help: string }> = {
  no_master: { name: 'no master', tone: 'tone-error', help: 'No master is alive: writes fail until one returns or is elected' },
  unknown: { name: 'unknown', tone: 'tone-unknown', help: 'This controller has no heartbeat from the master yet, so the master may be down' },
  degraded: { name: 'degraded', tone: 'tone-warn', help: 'Has a master, but a replica is offline or out of sync' },
  new: { name: 'new', tone: 'tone-unknown', help: 'No master yet: the first broker to request an election becomes master' },
  healthy: { name: 'healthy', tone: '', help: 'All replicas are alive and in sync' },
};

export interface Verdict {
  level: Level;
  title: string;
}

export function verdictOf(c: Controller): Verdict {
  if (c.role === null) return { level: 'unknown', title: 'Waiting to join a group' };
  if (wasRemoved(c)) return { level: 'unknown', title: 'Removed from the group' };
  if (c.leader === null) return { level: 'error', title: 'No leader elected' };
  if (c.alerts.some((alert) => alert.critical)) return { level: 'error', title: 'Some brokers cannot fail over' };
  const { sets } = c;
  const silent = c.members.filter((m) => m.voter && m.alive === false).map((m) => m.name);
  if (silent.length > 0 && sets.no_master === 0)
    return { level: 'busy', title: `${silent.length === 1 ? 'Controller' : 'Controllers'} ${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} unreachable` };
  if (sets.total === 0) return { level: 'idle', title: 'Waiting for the first broker' };
  if (sets.no_master > 0) return { level: 'error', title: `${ofAll(sets.no_master, sets.total)} ${sets.no_master === 1 ? 'has' : 'have'} no master` };
  if (sets.unknown > 0) return { level: 'unknown', title: `${ofAll(sets.unknown, sets.total)} ${sets.unknown === 1 ? 'has' : 'have'} no heartbeat from the master yet` };
  if (sets.degraded > 0) return { level: 'busy', title: `${ofAll(sets.degraded, sets.total)} ${sets.degraded === 1 ? 'is' : 'are'} degraded` };
  if (sets.new > 0) return { level: 'busy', title: `${ofAll(sets.new, sets.total)} ${sets.new === 1 ? 'has' : 'have'} never had a master` };
  return { level: 'idle', title: sets.total === 1 ? 'The only set is healthy' : `All ${plural(sets.total, 'set')} are healthy` };
}

/** It hears nothing new: what it shows of brokers and sets is old. */
export function wasRemoved(c: Controller): boolean {
  return c.members.length > 0 && !c.members.some((m) => m.name === c.name);
}

function ofAll(some: number, all: number): string {
  if (some < all) return `${count(some)} of ${plural(all, 'set')}`;
  return all === 1 ? 'The only set' : `All ${plural(all, 'set')}`;
}

export function tabTitle(c: Controller, live: boolean): string {
  const bad = c.leader === null ? 'no leader' : c.sets.no_master > 0 ? `${count(c.sets.no_master)} without master` : plural(c.sets.total, 'set');
  return `${live ? '' : '(stale) '}${bad} · ${c.name} · Gantry controller`;
}

/** "leader", "follower", "learner"; while nobody leads all that is known is who has a vote. */
export function roleOf(c: Controller, member: { name: string; voter: boolean }): string {
  if (member.name === c.leader) return 'leader';
  if (!member.voter) return 'learner';
  return c.leader === null ? 'voter' : 'follower';
}

export function aliveText(set: ReplicaSet): string {
  const alive = set.replicas.filter((r) => r.alive).length;
  return `${count(alive)} of ${count(set.replicas.length)}`;
}

/** "1 and 2"; empty set: "none". */
export function ids(list: number[]): string {
  return list.length === 0 ? 'none' : list.join(', ');
}

/** Every digit of the offset, because the replicas differ in the last ones. */
export function replicaText(replica: Replica): string {
  if (!isKnown(replica.max_offset)) return 'no heartbeat received';
  return `epoch ${replica.epoch}, offset ${replica.max_offset.toLocaleString('en-US')}`;
}

function isAhead(a: Replica, b: Replica): boolean {
  return a.epoch === b.epoch ? (a.max_offset ?? -1) > (b.max_offset ?? -1) : (a.epoch ?? -1) > (b.epoch ?? -1);
}

function longestOf(replicas: Replica[]): Replica | undefined {
  return replicas.find((one) => !replicas.some((other) => isAhead(other, one)));
}

/** Of a set without a master, the replica whose last reported log is longer than every other. */
export function longestLog(set: ReplicaSet): Replica | undefined {
  if (set.state !== 'no_master') return undefined;
  return set.replicas.find((one) => isKnown(one.max_offset) && set.replicas.every((other) => other === one || isAhead(one, other)));
}

/** What an operator does next about a set without a master; empty where nothing is to be done. */
export function nextSteps(set: ReplicaSet, controller: Pick<Controller, 'leader_address'>): string[] {
  const named = (all: Replica[]) => all.map((r) => `${r.id} (${r.address})`).join(', ');
  if (set.state === 'new') return ['Start a broker of the set: the first to request an election becomes master.'];
  if (set.state !== 'no_master') return [];
  const inSync = set.replicas.filter((r) => set.in_sync.includes(r.id));
  const others = set.replicas.filter((r) => r.alive && !set.in_sync.includes(r.id));
  if (controller.leader_address === null) return ['Start the controllers that are down: only a majority of them can elect a master.'];
  const elect = `gantry controller elect ${shellWord(set.set)}`;
  const endpoints = `--endpoints ${shellWord(controller.leader_address)}`;
  const alive = inSync.filter((r) => r.alive);
  const missing = inSync.filter((r) => !r.alive);
  if (alive.length > 0 && missing.length > 0)
    return [`Start ${missing.length === 1 ? 'broker' : 'the brokers'} ${named(missing)}. Broker ${named(alive)} is alive, but is not elected while its log may lack messages that another one has.`];
  if (alive.length > 0)
    return [`Broker ${named(alive)} is in sync and alive: it becomes master within seconds. If not, run an election: ${elect} ${endpoints}`];
  const steps = [`Start ${inSync.length === 1 ? 'broker' : 'one of the brokers'} ${inSync.length > 0 ? named(inSync) : ids(set.in_sync)}: it was in sync, has every acknowledged message, and becomes master automatically.`];
  const best = longestOf(others);
  if (best)
    steps.push(`Only if they are permanently lost: broker ${named([best])} is alive, but messages it has not replicated would be lost. To make it master, run: ${elect} --broker-id ${best.id} --force ${endpoints}`);
  return steps;
}
