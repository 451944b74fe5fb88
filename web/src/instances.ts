// Turns samples into one series per replica. Pure.
import type { Instance, Maybe, Sample } from './api';

export type InstanceMetric = Exclude<keyof Instance, 'name'>;

/** Every replica that appears in the samples, in ordinal order. */
export function instanceNames(samples: Sample[]): string[] {
  const names = new Set(samples.flatMap((sample) => sample.instances.map((instance) => instance.name)));
  return [...names].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** One value for each sample: null while the replica is not running or has no value. */
export function instanceValues(samples: Sample[], name: string, metric: InstanceMetric): Maybe[] {
  return samples.map((sample) => sample.instances.find((instance) => instance.name === name)?.[metric] ?? null);
}

/** Replicas report one rebalance at different moments, so reports within this time get one mark. */
const SAME_REBALANCE_S = 3.5;

export function rebalanceTimes(samples: Sample[]): number[] {
  const times: number[] = [];
  for (const { t_s, rebalance } of samples) {
    if (rebalance && t_s - (times.at(-1) ?? -Infinity) > SAME_REBALANCE_S) times.push(t_s);
  }
  return times;
}
