// The verdict over clients, proxy and clusters, and what is wrong.
import { Icon } from '../../views/status';
import type { Proxy } from '../api';
import { verdictOf } from '../words';

const SHOWN_PROBLEMS = 5;

export function Status({ proxy, live }: { proxy: Proxy; live: boolean }) {
  const { level, title, problems } = verdictOf(proxy);
  const hidden = problems.length - SHOWN_PROBLEMS;
  return (
    <div class={`status level-${level}`} data-testid="status" data-level={level}>
      <Icon level={level} />
      <div class="status-text">
        <h1 aria-live="polite">{live ? title : `${title}, at the last update`}</h1>
        {problems.length > 0 && (
          <ul class="problems">
            {problems.slice(0, SHOWN_PROBLEMS).map((text) => <li key={text}>{text}</li>)}
            {hidden > 0 && <li>and {hidden} more</li>}
          </ul>
        )}
      </div>
    </div>
  );
}
