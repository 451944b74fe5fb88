// The charts of an opened trigger: the wait, the replicas and the lag.
import { useMemo } from 'preact/hooks';
import { count, plural, shortCount } from '../../format';
import { Chart } from '../../views/chart';
import { WaitChart } from '../../views/wait_chart';
import type { Sample, Trigger } from '../api';
import { before, decimal, metricNamed, seconds, tellsOther } from '../words';

export function History({ trigger: t, now_ms }: { trigger: Trigger & { history: Sample[] }; now_ms: number }) {
  const { history } = t;
  // A delay target reports replicas x lagThreshold, which would dwarf the lag.
  const showsReported = !t.delay && !t.observed && tellsOther(history);
  const data = useMemo(() => ({
    t_s: history.map((s) => (s.at_ms - now_ms) / 1000),
    waits_s: history.map((s) => s.wait_s),
    predicted_s: history.map((s) => s.predicted_wait_s),
    replicas: [
      { name: t.observed ? 'real' : 'replicas', help: 'Replicas that the workload had', colour: '--c-replicas', values: history.map((s) => s.replicas), fill: true, stepped: true },
      ...(t.observed ? [{ name: 'predicted', help: 'The size that Gantry would choose', colour: '--c-consumed', values: history.map((s) => s.predicted_replicas), stepped: true }] : []),
    ],
    lag: [
      { name: 'lag measured', help: 'Messages not yet consumed, the most between two samples', colour: '--c-backlog', values: history.map((s) => s.measured), fill: true },
      ...(showsReported ? [{ name: 'reported to KEDA', help: 'With retries, and at most queues x lagThreshold for classic consumers', colour: '--c-replicas', values: history.map((s) => s.lag), dashed: true }] : []),
    ],
    value: [{ name: 'value', help: 'The value reported to KEDA', colour: '--c-backlog', values: history.map((s) => s.lag), fill: true }],
    age: [{ name: 'oldest', help: 'Age of the oldest message not yet consumed', colour: '--c-age', values: history.map((s) => s.lag_seconds), fill: true }],
  }), [history, now_ms, t.observed, showsReported]);
  const isLag = !t.subject;
  const hasWait = t.delay !== null || (t.observed && isLag);
  const predicts = t.comparison !== null && !t.comparison.upper_bound;
  return (
    <>
      <div class="charts">
        {hasWait && <WaitChart t_s={data.t_s} waits_s={data.waits_s} predicted_s={predicts ? data.predicted_s : undefined} target_s={t.delay?.target_s ?? null} time={before} />}
        {!hasWait && metricNamed(t, 'lag-seconds') && <Chart title="Oldest message" unit="age" help="Age of the oldest message not yet consumed" t_s={data.t_s} lines={data.age} show={seconds} axis={seconds} time={before} atLeast={1} />}
        <Chart title="Replicas" unit={t.observed ? 'real and predicted' : 'of the workload'} help="Replicas at each poll" t_s={data.t_s} lines={data.replicas} show={count} axis={shortCount} time={before} atLeast={2} wholeNumbers />
        {isLag && <Chart title="Lag" unit="messages" help="Messages not yet consumed at each poll; dashed: the value reported to KEDA, if different" t_s={data.t_s} lines={data.lag} show={count} axis={shortCount} time={before} atLeast={10} />}
        {!isLag && <Chart title="Value" unit="as reported" help="The value reported to KEDA at each poll" t_s={data.t_s} lines={data.value} show={decimal} axis={decimal} time={before} atLeast={1} />}
      </div>
      <p class="axis-note">{plural(history.length, 'sample')}, at most 120. A shaded band means unknown, not zero.</p>
    </>
  );
}
