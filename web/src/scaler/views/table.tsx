// A row for each trigger, its trouble below it, and below the opened one what else is known.
import { ago, count } from '../../format';
import { type Column, Head, Pager } from '../../views/listing';
import { Unknown, Value } from '../../views/value';
import type { List, Trigger } from '../api';
import type { View } from '../feed';
import { keyOf, type Order, type Query } from '../query';
import { amount, bounds, complaint, headingText, seconds, STATES, subjectText, targets, waitOf } from '../words';
import { Details } from './details';

interface Props {
  list: List;
  view: View;
  onChange: (change: Partial<Query>) => void;
  onOpen: (key: string) => void;
}

const COLUMNS: Column<Order>[] = [
  { name: 'Scaled object', help: 'ScaledObject or ScaledJob, and what its trigger reads', order: 'name' },
  { name: 'State', help: 'Late objects first, then errors', order: 'state' },
  { name: 'Lag', help: 'Messages not yet consumed, as measured; for a query or a schedule, its value', order: 'lag', right: true },
  { name: 'Wait', help: 'How long the oldest message has waited. Delay targets come first, by the share of the target', order: 'wait', right: true },
  { name: 'Target', help: 'targetDelaySeconds, or else the threshold for one replica', order: null, right: true },
  { name: 'Replicas', help: 'Replicas that the workload has, and their bounds', order: null, right: true },
  { name: 'Last poll', help: 'When KEDA last polled this trigger', order: 'asked', right: true },
];

const LARGEST_FIRST: Order[] = ['lag', 'wait', 'asked'];

export function Table({ list, view, onChange, onOpen }: Props) {
  const { query } = view;
  if (list.matched === 0) {
    return (
      <p class="empty no-match">
        No trigger matches. <button type="button" class="link" onClick={() => onChange({ q: '', state: null })}>Show all</button>
      </p>
    );
  }
  return (
    <>
      <div class="card table-wrap">
        <table class="triggers stackable">
          <Head
            columns={COLUMNS}
            sort={query.sort}
            descending={LARGEST_FIRST.includes(query.sort) !== query.reverse}
            arrow={query.reverse ? '▴' : '▾'}
            onSort={(sort) => onChange({ sort, reverse: query.sort === sort && !query.reverse })}
          />
          <tbody>
            {list.triggers.flatMap((trigger) => {
              const key = keyOf(trigger);
              const open = query.open === key;
              const wrong = complaint(trigger, open);
              const rows = [<Row key={key} trigger={trigger} now_ms={list.now_ms} open={open} onOpen={() => onOpen(open ? '' : key)} />];
              if (wrong !== null) rows.push(<tr key={`${key} wrong`} class="wrong-row"><td colSpan={COLUMNS.length}>{wrong}</td></tr>);
              if (trigger.replicas.observed && !open) rows.push(<tr key={`${key} observed`} class="wrong-row notice-row" data-testid="observed"><td colSpan={COLUMNS.length}>{trigger.replicas.observed}</td></tr>);
              if (trigger.notice) rows.push(<tr key={`${key} notice`} class="wrong-row notice-row" data-testid="notice"><td colSpan={COLUMNS.length}>{trigger.notice}</td></tr>);
              if (open) rows.push(<tr key={`${key} details`} class="details-row"><td colSpan={COLUMNS.length}><Details trigger={trigger} view={view} now_ms={list.now_ms} /></td></tr>);
              return rows;
            })}
          </tbody>
        </table>
      </div>
      <Pager offset={list.offset} shown={list.triggers.length} all={list.matched} onChange={onChange} />
    </>
  );
}

function Row({ trigger: t, now_ms, open, onOpen }: { trigger: Trigger; now_ms: number; open: boolean; onOpen: () => void }) {
  const state = STATES[t.state];
  const { replicas } = t;
  const polled = t.state !== 'not_asked';
  const lost = t.error || 'not polled';
  const wait = waitOf(t);
  return (
    <tr class="trigger" data-testid="trigger" data-state={t.state}>
      <th scope="row">
        <button type="button" class="link object-name" aria-expanded={open} onClick={onOpen}>
          <span class="muted">{t.namespace}/</span>{t.name}
        </button>
        <span class="block muted">{subjectText(t)}</span>
      </th>
      <td data-label="State">
        <span class="badges">
          <span class={`badge ${state.tone}`} title={state.help}>{state.name}</span>
          {t.late && <span class="badge tone-error" title="Messages wait longer than targetDelaySeconds">late</span>}
          {t.pushes && <span class="badge" title="KEDA holds a stream open: the first message starts the workload at once (external-push)">push</span>}
          {t.observed && <span class="badge" title="Gantry reports the size that it would choose, and changes nothing">observed</span>}
          {replicas.paused && <span class="badge tone-warn" title="By annotation: KEDA does not scale it">paused</span>}
          {replicas.fallback && <span class="badge tone-warn" title="KEDA uses the fallback's replicas in place of a reading">fallback</span>}
        </span>
      </td>
      <td class="n" data-label="Lag">
        {polled && t.lower_bound && t.lag !== null && <span title="A part could not be read, so more may wait">at least </span>}
        <Value value={polled ? t.lag : null} show={(v) => amount(t.metrics[0]!, v)} reason={lost} />
      </td>
      <td class={t.late ? 'n late' : 'n'} data-label="Wait">
        {wait === 'not measured' ? <span class="muted" title="Set targetDelaySeconds or lagSecondsThreshold to measure it">–</span> : <Value value={polled ? wait : null} show={seconds} reason={t.error || (polled ? 'not measured yet' : lost)} />}
      </td>
      <td class="n" data-label="Target">
        {t.metrics.length === 0 ? <Unknown reason={lost} /> : targets(t).map((text) => <span key={text} class="line">{text}</span>)}
      </td>
      <td class="n" data-label="Replicas">
        <span class="line"><Value value={replicas.current} show={count} reason={replicas.unknown} /></span>
        <span class="line muted small">{[headingText(t), bounds(replicas, 'of ')].filter(Boolean).join(', ')}</span>
      </td>
      <td class="n muted" data-label="Last poll">{t.asked_at_ms === null ? 'not yet' : ago(t.asked_at_ms, now_ms)}</td>
    </tr>
  );
}
