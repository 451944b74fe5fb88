// No brokers registered: what to do next.
import { shellWord } from '../../shell';
import type { Controller } from '../api';

export function Empty({ controller: c }: { controller: Controller }) {
  // brokers must be told of all controllers, and which there are is known once the group is formed
  if (c.members.length === 0) {
    return (
      <section class="empty start" data-testid="empty" aria-labelledby="start-title">
        <h2 id="start-title">The controller group has not formed yet</h2>
        <p>{c.why}</p>
      </section>
    );
  }
  const addresses = c.members.map((m) => m.address).join(';');
  return (
    <section class="empty start" data-testid="empty" aria-labelledby="start-title">
      <h2 id="start-title">No brokers registered</h2>
      <p>A replica set appears here as soon as its first broker has registered.</p>
      <ol>
        <li>
          Add the controllers and the recommended settings to each broker's <code>broker.conf</code>:
          <pre tabIndex={0}>{`controllerAddr=${addresses}\n${c.broker_conf ?? ''}`}</pre>
          Use three brokers per set: with two, sends fail while one is down. The manual says which messages survive a failover.
        </li>
        <li>Check the leader: <code>gantry controller status --endpoints {shellWord(addresses)}</code></li>
        <li>Still empty? Brokers must reach every controller at these addresses. Check their <code>broker.log</code> for errors.</li>
      </ol>
    </section>
  );
}
