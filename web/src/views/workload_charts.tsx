// Compares the workloads of a run with a delay target, with one line for each.
import type { JSX } from 'preact';
import type { Maybe, Result, Sample, State, WorkloadSample } from '../api';
import { count, rate, shortCount } from '../format';
import { rates } from '../history';
import { Chart, type Line } from './chart';
import { COLOURS } from './instance_charts';
import { seconds } from './wait_chart';

/** Whether there are several workloads, and each has a result and a colour of its own. */
export function canCompare({ results, scaled_objects, scaled_jobs }: State): boolean {
  const workloads = scaled_objects.length + scaled_jobs.length;
  return workloads > 1 && workloads <= COLOURS.length && results.length === workloads;
}

interface Props {
  results: Result[];
  samples: Sample[];
  marks: number[];
  incoming: Line;
}

export function WorkloadCharts({ results, samples, marks, incoming }: Props): JSX.Element {
  const lines = (values: (index: number) => Maybe[]): Line[] =>
    results.map(({ name }, i) => ({ name, help: `Workload ${name}`, colour: COLOURS[i] ?? '', values: values(i) }));
  const linesOf = (field: keyof WorkloadSample): Line[] =>
    lines((i) => samples.map((sample) => sample.workloads[i]?.[field] ?? null));
  const consumed = lines((i) =>
    rates(samples.map(({ t_s, workloads }) => ({ t_s, consumed: workloads[i]?.consumed ?? null })), 'consumed'));
  const targets_s = [...new Set(results.map((result) => result.target_s))];
  const targets = targets_s.map((target_s): Line => ({
    name: targets_s.length > 1 ? `target of ${seconds(target_s)}` : 'target',
    help: 'targetDelaySeconds',
    colour: '--c-sent',
    dashed: true,
    values: samples.map(() => target_s),
  }));
  const shared = { t_s: samples.map((sample) => sample.t_s), marks, show: count, axis: shortCount, atLeast: 10 };
  return (
    <>
      <Chart {...shared} title="Wait" unit="against the delay target" lines={[...linesOf('wait_s'), ...targets]}
        help="The longest wait in any queue, and the delay target." show={seconds} axis={seconds} atLeast={1} />
      <Chart {...shared} title="Replicas" unit="worker processes" help="Worker processes running."
        lines={linesOf('replicas').map((line) => ({ ...line, stepped: true }))} atLeast={4} wholeNumbers />
      <Chart {...shared} title="Backlog" unit="messages" lines={linesOf('lag')}
        help="Messages stored and not yet consumed." />
      <Chart {...shared} title="Throughput" unit="messages/s" lines={[...consumed, incoming]} show={rate}
        help="Messages that each workload consumes, and messages stored in the topics, per second." />
    </>
  );
}
