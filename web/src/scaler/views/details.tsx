// The opened trigger: its state in a sentence, its charts, and, folded away, how its reading becomes replicas.
import { ago, count, isKnown, rate } from '../../format';
import type { Comparison, Delay, Side, Trigger } from '../api';
import type { View } from '../feed';
import { keyOf } from '../query';
import { hpaText, reckoning, seconds, topicsText } from '../words';
import { History } from './history';

export function Details({ trigger: t, view, now_ms }: { trigger: Trigger; view: View; now_ms: number }) {
  const known = view.object?.triggers.find((each) => keyOf(each) === keyOf(t));
  return (
    <div class="details" data-testid="details">
      <p class="headline" data-testid="headline">{t.summary}</p>
      {t.comparison && t.comparison.seconds > 0 && <Totals comparison={t.comparison} />}
      {t.delay && <Measured delay={t.delay} />}
      {known && t.metrics.length > 0 && <History trigger={known} now_ms={view.object!.now_ms} />}
      {!known && t.id !== '' && <p class="note-line">{view.object_error || 'Loading history …'}</p>}
      {t.id !== '' && <Arithmetic trigger={t} now_ms={now_ms} />}
    </div>
  );
}

function Fact({ name, value, help }: { name: string; value: string; help?: string }) {
  return <div title={help}><dt>{name}</dt><dd>{value}</dd></div>;
}

const percent = (ratio: number) => `${(100 * ratio).toFixed(1)} %`;

function Totals({ comparison: { real, predicted, upper_bound } }: { comparison: Comparison }) {
  const both = (key: keyof Side, show: (v: number) => string) => {
    const [now, then] = [real[key], predicted[key]];
    return `${isKnown(now) ? show(now) : 'unknown'} → ${isKnown(then) ? `${upper_bound ? 'at most ' : ''}${show(then)}` : 'unknown'}`;
  };
  return (
    <dl class="facts" data-testid="totals">
      <Fact name="Replica-hours" value={both('replica_hours', (v) => v.toFixed(2))} help="Real, then predicted" />
      <Fact name="Longest wait" value={both('worst_wait_s', seconds)} help="Real, then predicted" />
      {isKnown(real.late_ratio) && <Fact name="Late messages" value={both('late_ratio', percent)} help="Real, then predicted" />}
    </dl>
  );
}

function Measured({ delay }: { delay: Delay }) {
  const or = (v: number | null, show: (v: number) => string) => (isKnown(v) ? show(v) : 'not measured yet');
  return (
    <dl class="facts" data-testid="measured">
      <Fact name="Late, last 5 min" value={or(delay.late_ratio, percent)} help="Estimated share of the messages that waited longer than the target" />
      <Fact name="Capacity" value={or(delay.replica_capacity, (v) => `${rate(v)}/s a replica`)} help="What the consumers report, or what was measured" />
      <Fact name="Start-up" value={or(delay.startup_s, seconds)} help="From a scale-out until the new replicas have work" />
      <Fact name="Rebalance pause" value={or(delay.pause_s, seconds)} help="For how long partitions stop at a change of size" />
    </dl>
  );
}

function Arithmetic({ trigger: t, now_ms }: { trigger: Trigger; now_ms: number }) {
  return (
    <details class="arithmetic" data-testid="arithmetic">
      <summary>{t.observed ? 'Details' : 'Calculation and details'}</summary>
      {!t.observed && (
        <ul class="reckoning">
          {t.delay && <li>{t.delay.summary}</li>}
          {t.metrics.flatMap((m) => m.sizing ?? []).map((line) => <li key={line}>{line}</li>)}
          {t.metrics.map((m) => (
            <li key={m.name}>
              {reckoning(m)}
              {m.why_counted && <span class="muted">; {isKnown(m.measured) ? `${count(m.measured)} measured, ` : ''}{m.why_counted}</span>}
            </li>
          ))}
          {t.formula && <li>KEDA asks for {t.formula} replicas instead</li>}
          <li>{hpaText(t.replicas) ?? <span class="unknown-text">Current replicas are unknown: {t.replicas.unknown}</span>}</li>
        </ul>
      )}
      <dl class="facts">
        <Fact name="Source" value={t.source} />
        {!t.subject && <Fact name="Topics" value={topicsText(t)} />}
        {!t.subject && <Fact name="Consumer group" value={t.consumer_group || 'none'} />}
        <Fact name="Requests" value={t.asked_at_ms === null ? 'none yet' : `${count(t.asked)}, the last ${ago(t.asked_at_ms, now_ms)}`} help="IsActive and GetMetrics calls for this trigger" />
        <Fact name="Push" value={t.pushes ? 'a stream is open' : 'no stream'} help="StreamIsActive, for triggers of type external-push: the first message starts the workload at once" />
        <Fact name="Last error" value={isKnown(t.newest_error_at_ms) ? ago(t.newest_error_at_ms, now_ms) : 'none'} help={t.newest_error || 'No request has failed'} />
      </dl>
      {t.newest_error && t.newest_error !== t.error && <p class="note-line">Last error (resolved): {t.newest_error}</p>}
    </details>
  );
}
