// A row for each topic, and below the opened one its requests by kind.
import { count, isKnown, rate } from '../../format';
import { type Column, Head, Pager } from '../../views/listing';
import { Value } from '../../views/value';
import type { List, Topic } from '../api';
import type { View } from '../feed';
import type { Order, Query } from '../query';
import { latency, NO_RATE, p99Text } from '../words';
import { Details } from './details';

interface Props {
  view: View;
  list: List;
  onChange: (change: Partial<Query>) => void;
  onOpen: (name: string) => void;
}

const COLUMNS: Column<Order>[] = [
  { name: 'Topic', help: 'As clients name it, and the clusters that served it', order: 'name' },
  { name: 'Send requests', help: 'Per second; one may carry a batch of messages. The busiest topics first', order: 'rate', right: true },
  { name: 'Read requests', help: 'Pull and POP requests per second, including empty ones; one may return many messages', order: null, right: true },
  { name: 'Failures', help: 'Error responses per second', order: 'failures', right: true },
  { name: 'Send latency', help: 'Mean time from request to response, measured at this proxy', order: null, right: true },
];

const NAMES: Record<string, string> = { '(none)': 'no topic', '(others)': 'all other topics' };

export function Table({ view, list, onChange, onOpen }: Props) {
  const { query } = view;
  if (list.matching === 0) {
    return (
      <p class="empty no-match">
        No topic matches. <button type="button" class="link" onClick={() => onChange({ q: '', state: null })}>Show all</button>
      </p>
    );
  }
  return (
    <>
      <div class="card table-wrap">
        <table class="triggers topics stackable">
          <Head columns={COLUMNS} sort={query.sort} descending={query.sort !== 'name'} arrow="▾" onSort={(sort) => onChange({ sort })} />
          <tbody>
            {list.topics.flatMap((topic) => {
              const open = query.open === topic.topic;
              const rows = [<Row key={topic.topic} topic={topic} open={open} onOpen={() => onOpen(open ? '' : topic.topic)} />];
              if (open) rows.push(<tr key={`${topic.topic} details`} class="details-row"><td colSpan={COLUMNS.length}><Details view={view} /></td></tr>);
              return rows;
            })}
          </tbody>
        </table>
      </div>
      <Pager offset={list.offset} shown={list.topics.length} all={list.matching} onChange={onChange} />
    </>
  );
}

function Row({ topic: t, open, onOpen }: { topic: Topic; open: boolean; onOpen: () => void }) {
  return (
    <tr data-testid="topic">
      <th scope="row">
        <button type="button" class="link object-name" aria-expanded={open} onClick={onOpen}>{NAMES[t.topic] ?? t.topic}</button>
        <span class="block muted">{t.clusters.join(', ')}</span>
      </th>
      <td class="n" data-label="Send requests"><Value value={t.sends_rate} show={rate} unit="/s" reason={NO_RATE} /></td>
      <td class="n" data-label="Read requests"><Value value={t.reads_rate} show={rate} unit="/s" reason={NO_RATE} /></td>
      <td class="n" data-label="Failures">
        <span class={isKnown(t.failures_rate) && t.failures_rate > 0 ? 'wrong-text' : ''}><Value value={t.failures_rate} show={rate} unit="/s" reason={NO_RATE} /></span>
        {t.failures > 0 && <span class="line muted small">{count(t.failures)} of {count(t.requests)} since the start</span>}
      </td>
      <td class="n" data-label="Send latency">
        {isKnown(t.send_mean_us) ? <Value value={t.send_mean_us} show={latency} /> : <span class="muted">–</span>}
        <span class="line muted small">{p99Text(t.send_mean_us, t.send_p99_within_us)}</span>
      </td>
    </tr>
  );
}
