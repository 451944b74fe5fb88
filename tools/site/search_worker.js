// Wraps the theme's search worker, and moves phrase matches to the top of its results.
//
// The theme ranks by single words, and weighs a heading a thousand times as much as text. A pasted error would lose
// against every heading that shares a word with it. hooks.py adds `phrases` to the index.
const [SETUP, QUERY, RESULT] = [0, 2, 3];
const TOPIC_PAGES_MAX = 2;

const worker = globalThis;
const reply = worker.postMessage.bind(worker);
const queries = []; // Those that the theme has not answered yet. It answers in order.
let index;

/** Lower-case words between single spaces, so that `includes` matches whole words. A Chinese character is a word. */
const words = (text) => ` ${(text.toLowerCase().match(/\p{sc=Han}|[a-z0-9]+/gu) ?? []).join(' ')} `.replace('  ', ' ');
const stems = (text) => words(text).replace(/(?<=[a-z]{3})(e|s|es|ed|ing) /g, ' ');

/** The rows whose message is in the query, or has the query in it. The longest match comes first. */
function errorRows(query) {
  const typed = words(query);
  const matchLength = (parts) => {
    if (parts.every((part) => typed.includes(part))) return parts.join('').trim().length;
    return typed.trim().split(' ').length >= 3 && parts.some((part) => part.includes(typed)) ? 1 : 0;
  };
  return index.config.phrases.rows
    .map((row) => ({ row, length: Math.max(...row.messages.map((parts) => matchLength(parts.map(words)))) }))
    .filter(({ length }) => length > 0)
    .sort((a, b) => b.length - a.length)
    .map(({ row }) => row);
}

/** The pages with a term that is in the query. The longest term comes first. */
function topicPages(query) {
  const typed = stems(query);
  return Object.entries(index.config.phrases.terms)
    .map(([url, terms]) => {
      const length = Math.max(0, ...terms.map(stems).filter((term) => typed.includes(term)).map((term) => term.length));
      return { url, length, exact: length === typed.length };
    })
    .filter(({ length }) => length > 0)
    .sort((a, b) => b.length - a.length)
    .slice(0, TOPIC_PAGES_MAX);
}

/** A result is a list of one page's sections, best first. The page itself is among them. */
function rerank(query, results) {
  const page = (url) => ({ ...index.docs.find((doc) => doc.location === url), text: '', score: 0, terms: {} });
  const take = (url) => {
    const position = results.findIndex((sections) => sections.some((section) => section.location === url));
    return position < 0 ? [page(url)] : results.splice(position, 1)[0];
  };
  // A term that is only part of the query, as in "Kafka authentication", does not displace the theme's best result.
  for (const { url, exact } of topicPages(query).reverse()) {
    const first = exact || results[0]?.some((section) => section.location === url);
    const sections = take(url);
    results.splice(first ? 0 : 1, 0, sections);
  }
  for (const row of errorRows(query).reverse()) {
    const sections = take(row.location.split('#')[0]);
    results.unshift([{ ...row, score: Number.MAX_VALUE, terms: {} }, ...sections]);
  }
}

worker.addEventListener('message', ({ data: { type, data } }) => {
  if (type === SETUP) index = data;
  if (type === QUERY) queries.push(data);
});
worker.postMessage = (message) => {
  if (message.type === RESULT) rerank(queries.shift(), message.data.items);
  reply(message);
};
worker.importScripts('THEME_WORKER');
