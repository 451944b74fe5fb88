// The way of a request: from clients through this proxy to the brokers of each cluster.
import { count, isKnown, plural, rate } from '../../format';
import { Value } from '../../views/value';
import type { Broker, Cluster, Proxy, Xds } from '../api';
import { connections, idleText, NO_RATE, stateOf } from '../words';

export function Mesh({ proxy }: { proxy: Proxy }) {
  const clients = connections(proxy);
  const refused = proxy.listeners.reduce((sum, l) => sum + l.refused, 0);
  return (
    <section class="mesh" aria-label="From clients to brokers" data-testid="mesh">
      <div class="mesh-part" title="Connections of clients that are open now">
        <h2>Clients</h2>
        <p class="big"><Value value={clients} show={count} unit={clients === 1 ? 'connection' : 'connections'} /></p>
        {proxy.listeners.length > 1 && (
          <ul class="mesh-list">
            {proxy.listeners.map((l) => <li key={l.address}><span>{l.address}</span> <span class="muted">{l.broker ?? 'all brokers'}: {count(l.connections)}</span></li>)}
          </ul>
        )}
        {refused > 0 && <p class="wrong-text">{plural(refused, 'connection')} refused since the start: too many</p>}
      </div>
      <span class="mesh-arrow" aria-hidden="true" />
      <div class="mesh-part mesh-proxy" title="Requests of all clients, those without a topic too">
        <h2>This proxy</h2>
        <p class="big"><Value value={proxy.requests_rate} show={rate} unit="requests/s" reason={NO_RATE} /></p>
        <p class="sub">
          {isKnown(proxy.failures_rate) && (proxy.failures_rate > 0
            ? <span class="wrong-text">{rate(proxy.failures_rate)}/s failed</span>
            : <span>none failed</span>)}
          {isKnown(proxy.rates_over_ms) && <span>in the last {Math.round(proxy.rates_over_ms / 1000)} s</span>}
        </p>
      </div>
      <span class="mesh-arrow" aria-hidden="true" />
      <div class="mesh-clusters">
        {proxy.clusters.map((cluster) => <ClusterCard key={cluster.name} cluster={cluster} xds={proxy.xds} />)}
      </div>
    </section>
  );
}

function ClusterCard({ cluster, xds }: { cluster: Cluster; xds: Xds | undefined }) {
  const source = xds ? `control plane ${xds.server ?? xds.servers}, node ${xds.node_id}` : `name servers ${cluster.name_servers}`;
  return (
    <div class="mesh-part" data-testid="cluster">
      <h2>{cluster.name}</h2>
      <p class={cluster.answered ? 'muted' : 'wrong-text'}>{cluster.answered ? '' : 'unresponsive: '}{source}</p>
      {cluster.brokers.length === 0 ? <p class="muted">No broker is known.</p> : (
        <ul class="brokers">{cluster.brokers.map((broker) => <BrokerLine key={broker.name} broker={broker} cluster={cluster} xds={xds} />)}</ul>
      )}
    </div>
  );
}

function BrokerLine({ broker: b, cluster, xds }: { broker: Broker; cluster: Cluster; xds: Xds | undefined }) {
  const state = stateOf(b, cluster, xds);
  return (
    <li data-testid="broker">
      <span class="broker-name"><strong>{b.name}</strong> <span class="muted">{b.master}{b.slaves > 0 && `, ${plural(b.slaves, 'slave')}`}</span></span>
      <span class={`badge ${state.tone}`}>{state.name}</span>
      {!b.hidden && (
        <span class="broker-facts" title={`${plural(b.connections, 'connection')}; ${count(b.active)} in flight, ${count(b.waiting)} waiting for messages`}>
          <Value value={b.requests_rate} show={rate} unit="/s" reason={NO_RATE} />
          {isKnown(b.unanswered_rate) && b.unanswered_rate > 0 && <span class="wrong-text"> {rate(b.unanswered_rate)}/s unanswered</span>}
          {idleText(b) && <span class="muted">, {idleText(b)}</span>}
        </span>
      )}
    </li>
  );
}
