// The opened topic: its requests by kind and cluster.
import { count, isKnown, rate } from '../../format';
import { Value } from '../../views/value';
import type { View } from '../feed';
import { failuresText, latency, NO_RATE, p99Text } from '../words';

export function Details({ view: { query, topic, topic_error } }: { view: View }) {
  if (topic?.topic !== query.open) return <p class="note-line">{topic_error || 'Loading requests …'}</p>;
  return (
    <div class="details table-wrap" data-testid="details">
      <table>
        <thead>
          <tr>
            <th scope="col">Request</th><th scope="col">Cluster</th><th scope="col" class="n">Rate</th><th scope="col" class="n">Failed</th>
            <th scope="col" class="n" title="Includes long-poll time">Latency</th><th scope="col" class="n">Total</th>
          </tr>
        </thead>
        <tbody>
          {topic.by_request.map((r) => (
            <tr key={`${r.request} ${r.cluster}`}>
              <th scope="row">{r.request}</th>
              <td data-label="Cluster">{r.cluster ?? <span class="muted">handled by the proxy</span>}</td>
              <td class="n" data-label="Rate"><Value value={r.rate} show={rate} unit="/s" reason={NO_RATE} /></td>
              <td class={`n ${r.failures > 0 ? 'wrong-text' : ''}`} data-label="Failed" title={r.failures > 0 ? 'gantry proxy --access-log shows each' : undefined}>{count(r.failures)}{r.failures > 0 && <span class="muted"> {failuresText(r.failures_by_code)}</span>}</td>
              <td class="n" data-label="Latency">{isKnown(r.mean_us) ? <span title={p99Text(r.mean_us, r.p99_within_us)}>{latency(r.mean_us)}</span> : <span class="muted">–</span>}</td>
              <td class="n" data-label="Total">{count(r.requests)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
