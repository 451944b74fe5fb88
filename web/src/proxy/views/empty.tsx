// No client has asked for anything yet: what to do next.
import { shellWord } from '../../shell';
import type { Proxy } from '../api';

export function Empty({ proxy }: { proxy: Proxy }) {
  const port = proxy.listeners[0]?.address.replace(/^.*:/, '') ?? '8080';
  return (
    <section class="empty start" data-testid="empty" aria-labelledby="start-title">
      <h2 id="start-title">No client has connected yet</h2>
      <p>Topics appear here as soon as a producer or consumer asks for them.</p>
      <ol>
        <li>
          Give a client this proxy as its name server, and change nothing else:
          <pre tabIndex={0}>{`producer.setNamesrvAddr("${location.hostname}:${port}");`}</pre>
        </li>
        <li>Or try it without writing code: <code>mqadmin topicList -n {shellWord(`${location.hostname}:${port}`)}</code></li>
        <li>Still empty? The client must reach port {port} here, and the advertised address: see <code>--advertise</code>.</li>
      </ol>
    </section>
  );
}
