// What the page shows of thousands of sets: search, filter, order, page and the opened row. Kept in the address, so that
// a reload and a link show the same. Pure.
import { type ListQuery, listQueries } from '../list_query';
import type { SetState } from './api';

export { changed } from '../list_query';

export type Order = 'name' | 'state' | 'epoch' | 'changed';
export type Query = ListQuery<SetState, Order>;

export const ELECTIONS = 30;
export const FIRST: Query = { q: '', state: null, sort: 'state', offset: 0, open: '' };

export const { parseHash, toHash, listPath, openPath: setPath } = listQueries<SetState, Order>(
  'api/sets', FIRST, ['healthy', 'degraded', 'no_master', 'new', 'unknown'], ['name', 'state', 'epoch', 'changed'],
);

export function electionsPath(query: Query): string {
  const to = new URLSearchParams({ limit: String(ELECTIONS) });
  if (query.q) to.set('search', query.q);
  return `api/elections?${to.toString()}`;
}
