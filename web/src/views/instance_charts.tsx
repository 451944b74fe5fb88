// CPU, memory and records-lag with one line per replica.
import type { JSX } from 'preact';
import type { Sample } from '../api';
import { count, isKnown, MIB, precise, shortCount } from '../format';
import { type InstanceMetric, instanceNames, instanceValues } from '../instances';
import { Chart, type Line } from './chart';

export const COLOURS = ['--c-replicas', '--c-backlog', '--c-consumed', '--c-age'];
/** Each colour is used for one solid and one dashed line. */
const LINES_MAX = 2 * COLOURS.length;

export function InstanceCharts({ samples, marks }: { samples: Sample[]; marks: number[] }): JSX.Element | null {
  // At zero replicas, the charts keep showing the last ones that ran.
  const names = instanceNames(samples.filter((sample) => sample.instances.length > 0).slice(-1));
  if (names.length === 0) return null;
  const lines = (metric: InstanceMetric, unit = 1): Line[] =>
    names.slice(0, LINES_MAX).map((name, i) => ({
      name,
      help: `Replica ${name}`,
      colour: COLOURS[i % COLOURS.length] ?? '',
      dashed: i >= COLOURS.length,
      values: instanceValues(samples, name, metric).map((value) => (isKnown(value) ? value / unit : null)),
    }));
  const cut = names.length > LINES_MAX ? `, first ${count(LINES_MAX)} replicas` : '';
  const shared = { t_s: samples.map((sample) => sample.t_s), marks, gapText: 'no data' };
  return (
    <>
      <Chart {...shared} title="CPU per replica" unit={`cores${cut}`} lines={lines('cpu_cores')}
        help="CPU used by the replica's processes." show={precise} axis={precise} atLeast={0.1} />
      <Chart {...shared} title="Memory per replica" unit={`MiB${cut}`} lines={lines('memory_bytes', MIB)}
        help="Resident memory of the replica's processes." show={count} axis={shortCount} atLeast={10} />
      {samples.some((sample) => isKnown(sample.records_lag)) && (
        <Chart {...shared} title="records-lag per replica" unit={`messages${cut}`} lines={lines('records_lag')}
          help="Lag as each replica's Kafka consumers report it." show={count} axis={shortCount} atLeast={10} />
      )}
    </>
  );
}
