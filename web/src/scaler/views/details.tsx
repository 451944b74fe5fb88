// The opened trigger: how its reading becomes replicas, who asks, the newest error, the past.
import { useMemo } from 'preact/hooks';
import { ago, count, isKnown, plural, shortCount } from '../../format';
import { Chart } from '../../views/chart';
import { WaitChart } from '../../views/wait_chart';
import type { Sample, Trigger } from '../api';
import type { View } from '../feed';
import { keyOf } from '../query';
import { before, decimal, hpaText, metricNamed, reckoning, seconds, tellsOther, topicsText } from '../words';

export function Details({ trigger: t, view, now_ms }: { trigger: Trigger; view: View; now_ms: number }) {
  const known = view.object?.triggers.find((each) => keyOf(each) === keyOf(t));
  const hpa = hpaText(t.replicas);
  return (
    <div class="details" data-testid="details">
      <ul class="reckoning">
        {t.delay && <li>{t.delay.summary}</li>}
        {t.metrics.flatMap((m) => m.sizing ?? []).map((line) => <li key={line}>{line}</li>)}
        {t.metrics.map((m) => (
          <li key={m.name}>
            {reckoning(m)}
            {m.why_counted && <span class="muted">; {isKnown(m.measured) ? `${count(m.measured)} measured, ` : ''}{m.why_counted}</span>}
          </li>
        ))}
        <li>{hpa ?? <span class="unknown-text">Current replicas are unknown: {t.replicas.unknown}</span>}</li>
      </ul>
      <dl class="facts">
        <Fact name="Source" value={t.source} />
        {!t.subject && <Fact name="Topics" value={topicsText(t)} />}
        {!t.subject && <Fact name="Consumer group" value={t.consumer_group || 'none'} />}
        <Fact name="Requests" value={t.asked_at_ms === null ? 'none yet' : `${count(t.asked)}, the last ${ago(t.asked_at_ms, now_ms)}`} help="IsActive and GetMetrics calls for this trigger" />
        <Fact name="Push" value={t.pushes ? 'a stream is open' : 'no stream'} help="StreamIsActive, for triggers of type external-push: the first message starts the workload at once" />
        <Fact name="Last error" value={isKnown(t.newest_error_at_ms) ? ago(t.newest_error_at_ms, now_ms) : 'none'} help={t.newest_error || 'No request has failed'} />
      </dl>
      {t.newest_error && t.newest_error !== t.error && <p class="note-line">Last error (resolved): {t.newest_error}</p>}
      {known ? <Past history={known.history} now_ms={view.object!.now_ms} isLag={!t.subject} target_s={t.delay?.target_s ?? null} ages={metricNamed(t, 'lag-seconds') !== undefined} /> : <p class="note-line">{view.object_error || 'Loading history …'}</p>}
    </div>
  );
}

function Fact({ name, value, help }: { name: string; value: string; help?: string }) {
  return <div title={help}><dt>{name}</dt><dd>{value}</dd></div>;
}

function Past({ history, now_ms, isLag, target_s, ages }: { history: Sample[]; now_ms: number; isLag: boolean; target_s: number | null; ages: boolean }) {
  const data = useMemo(() => ({
    t_s: history.map((s) => (s.at_ms - now_ms) / 1000),
    waits_s: history.map((s) => s.wait_s),
    lag: [
      { name: 'lag measured', help: 'Messages not yet consumed, the most between two samples', colour: '--c-backlog', values: history.map((s) => s.measured), fill: true },
      ...(tellsOther(history) ? [{ name: 'reported to KEDA', help: 'With retries, and at most queues x lagThreshold for classic consumers', colour: '--c-replicas', values: history.map((s) => s.lag), dashed: true }] : []),
    ],
    value: [{ name: 'value', help: 'The value reported to KEDA', colour: '--c-backlog', values: history.map((s) => s.lag), fill: true }],
    age: [{ name: 'oldest', help: 'Age of the oldest message not yet consumed', colour: '--c-age', values: history.map((s) => s.lag_seconds), fill: true }],
  }), [history, now_ms]);
  return (
    <>
      <div class={ages || target_s !== null ? 'charts' : 'charts charts-one'}>
        {target_s !== null && <WaitChart t_s={data.t_s} waits_s={data.waits_s} target_s={target_s} time={before} />}
        {isLag && <Chart title="Lag" unit="messages" help="Messages not yet consumed at each poll; dashed: the value reported to KEDA, if different" t_s={data.t_s} lines={data.lag} show={count} axis={shortCount} time={before} atLeast={10} />}
        {!isLag && <Chart title="Value" unit="as reported" help="The value reported to KEDA at each poll" t_s={data.t_s} lines={data.value} show={decimal} axis={decimal} time={before} atLeast={1} />}
        {ages && <Chart title="Oldest message" unit="age" help="Age of the oldest message not yet consumed" t_s={data.t_s} lines={data.age} show={seconds} axis={seconds} time={before} atLeast={1} />}
      </div>
      <p class="axis-note">{plural(history.length, 'sample')}, at most one in 5 s and 120 in all. A shaded band means unknown, not zero.</p>
    </>
  );
}
