// How each scaled object has fared against the delay target since the start.
import type { Result } from '../api';
import { count, duration } from '../format';
import { Section } from './section';
import { Value } from './value';

const seconds = (v: number) => (v === 0 ? '0 s' : duration(v * 1000));
const percent = (v: number) => `${(100 * v).toFixed(1)} %`;

export function Results({ results }: { results: Result[] }) {
  return (
    <Section id="results" title="Against the target" hint="Since the start. An object without a delay target is judged by the first one.">
      {results.map((one, i) => (
        <article key={i} class="card" data-testid="result" aria-label={`Result of ${one.name}`}>
          <header class="card-head"><h3>{one.name} <small>target {seconds(one.target_s)}</small></h3></header>
          <dl class="facts">
            <div><dt>Replicas</dt><dd>{count(one.replicas)}</dd></div>
            <div><dt>Wait</dt><dd><Value value={one.wait_s} show={seconds} /></dd></div>
            <div><dt>Longest wait</dt><dd><Value value={one.longest_wait_s} show={seconds} /></dd></div>
            <div><dt>Late</dt><dd><Value value={one.late_ratio} show={percent} /></dd></div>
            <div><dt>Replica-seconds</dt><dd>{count(Math.round(one.replica_seconds))}</dd></div>
            <div><dt>Changes of size</dt><dd>{count(one.change_count)}</dd></div>
            {one.change_count > 0 && <div><dt>Longest pause</dt><dd><Value value={one.longest_pause_s} show={seconds} /></dd></div>}
          </dl>
          {one.includes_handling && one.late_ratio !== null && (
            <p class="note-line">Note: only committed offsets are known, so these waits include the handling time.</p>
          )}
        </article>
      ))}
    </Section>
  );
}
