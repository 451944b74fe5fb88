// The routes in use, and a question: where does a topic go?
import { useState } from 'preact/hooks';
import { getJson, orRefused, Refused } from '../../polled';
import { Section } from '../../views/section';
import type { Explanation, Proxy } from '../api';
import { routeText, sendingText, shareText } from '../words';

export function Routes({ proxy }: { proxy: Proxy }) {
  return (
    <Section id="routes" title="Routes" hint={proxy.routes.length === 0 ? 'None: clients see all clusters as one.' : 'The first matching route applies; without a match, clients see all clusters as one.'}>
      {proxy.routes.length > 0 && (
        <div class="card table-wrap">
          <table>
            <thead><tr><th scope="col">Route</th><th scope="col">Matches</th><th scope="col" title="With several: their weights">To</th></tr></thead>
            <tbody>
              {proxy.routes.map((r) => <tr key={r.name} data-testid="route"><th scope="row">{r.name}</th><td>{r.match}</td><td>{routeText(r.to)}<span class="block muted">{sendingText(r)}</span></td></tr>)}
            </tbody>
          </table>
        </div>
      )}
      <Explain />
    </Section>
  );
}

export function Explain() {
  const [topic, setTopic] = useState('');
  const [code, setCode] = useState('SEND_MESSAGE_V2');
  const [answer, setAnswer] = useState<Explanation | string | null>(null);
  const ask = async () => {
    const path = `explain?${new URLSearchParams({ topic: topic.trim(), code }).toString()}`;
    try {
      const explained = await orRefused(getJson<Explanation>(path, AbortSignal.timeout(5000)));
      setAnswer(explained instanceof Refused ? explained.message : explained);
    } catch {
      setAnswer('No response from the proxy.');
    }
  };
  return (
    <form class="explain" data-testid="explain" onSubmit={(event) => { event.preventDefault(); void ask(); }}>
      <label>Where does topic <input type="text" required maxLength={255} value={topic} onInput={(event) => setTopic(event.currentTarget.value)} /></label>
      <label>
        go for{' '}
        <select value={code} onChange={(event) => setCode(event.currentTarget.value)}>
          <option value="SEND_MESSAGE_V2">producers</option>
          <option value="PULL_MESSAGE">consumers</option>
        </select>
      </label>
      <button type="submit">Explain</button>
      {answer !== null && <output>{typeof answer === 'string' ? <span class="wrong-text">{answer}</span> : <Explained answer={answer} />}</output>}
    </form>
  );
}

function Explained({ answer }: { answer: Explanation }) {
  return (
    <>
      <p>{answer.route === null ? 'No route matches: all clusters as one.' : <>Route <strong>{answer.route}</strong>.</>}</p>
      {answer.changesInSeconds > 0 && <p>As before the last change, for {answer.changesInSeconds} s: until consumers know the new queues.</p>}
      <ul>
        {answer.to.map((to) => (
          <li key={`${to.cluster} ${to.brokers.join()}`}>
            <strong>{to.cluster}</strong>: {shareText(to.share)}{to.brokers.length > 0 && ` on ${to.brokers.join(', ')}`}
            {to.whyNone !== null && <span class="wrong-text"> ({to.whyNone})</span>}
            {to.silent.length > 0 && <span class="wrong-text"> (no response from {to.silent.join(', ')})</span>}
          </li>
        ))}
        {answer.skipped.map((s) => <li key={s.route} class="muted">{s.route} does not match: {s.because}</li>)}
      </ul>
    </>
  );
}
