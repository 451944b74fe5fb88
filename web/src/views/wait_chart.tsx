// The wait of a delay target's messages, against the target.
import { useMemo } from 'preact/hooks';
import type { Maybe } from '../api';
import { duration } from '../format';
import { Chart } from './chart';

interface Props {
  /** Tells several delay targets apart. */
  name?: string;
  t_s: number[];
  waits_s: Maybe[];
  /** At the size that observe mode chooses. */
  predicted_s?: Maybe[] | undefined;
  target_s: number | null;
  marks?: number[];
  time?: (s: number) => string;
}

export const seconds = (v: number) => (v === 0 ? '0 s' : duration(v * 1000));

export function WaitChart({ name, waits_s, predicted_s, target_s, ...rest }: Props) {
  const lines = useMemo(() => [
    { name: 'wait', help: 'How long the oldest uncommitted message has waited', colour: '--c-age', values: waits_s, fill: true },
    ...(predicted_s ? [{ name: 'predicted', help: 'The wait at the size that Gantry would choose', colour: '--c-consumed', values: predicted_s }] : []),
    ...(target_s === null ? [] : [{ name: 'target', help: 'targetDelaySeconds', colour: '--error', values: waits_s.map(() => target_s), dashed: true }]),
  ], [waits_s, predicted_s, target_s]);
  return <Chart title="Wait" unit={name ?? (target_s === null ? 'of the oldest message' : 'against the delay target')} help="The longest wait in any queue, and the delay target." lines={lines} show={seconds} axis={seconds} atLeast={target_s ?? 1} {...rest} />;
}
