// The routes that the proxy has fetched from its control plane.
import type { JSX } from 'preact';
import { count, duration, isKnown, plural } from '../../format';
import { Section } from '../../views/section';
import type { Xds, XdsTopic } from '../api';
import { restriction, topicBadge } from '../xds';
import { Explain } from './routes';

export function XdsRoutes({ xds }: { xds: Xds }): JSX.Element {
  const hidden = xds.topics_total - xds.topics.length;
  const hint = `A route is fetched when a client first uses its topic. ${plural(xds.topics_total, 'topic')} subscribed, ${plural(xds.parked_requests, 'request')} waiting.`;
  return (
    <Section id="routes" title="Routes on demand" hint={hint}>
      {xds.topics.length > 0 && (
        <div class="card table-wrap">
          <table>
            <thead>
              <tr>
                <th scope="col">Topic</th>
                <th scope="col">State</th>
                <th scope="col">Brokers</th>
                <th scope="col" title="From the first request until the route, its cluster and its endpoints had arrived">Fetched in</th>
                <th scope="col" title="When the control plane last sent this route">Updated</th>
              </tr>
            </thead>
            <tbody>{xds.topics.map((topic) => <TopicRow key={topic.topic} topic={topic} />)}</tbody>
          </table>
        </div>
      )}
      {hidden > 0 && <p class="hint">{count(hidden)} more are in <a href="config_dump">/config_dump</a>.</p>}
      <Explain />
    </Section>
  );
}

function TopicRow({ topic }: { topic: XdsTopic }): JSX.Element {
  const badge = topicBadge(topic);
  return (
    <tr data-testid="xds-topic">
      <th scope="row">{topic.topic}<span class="block muted" title="xDS cluster">{topic.clusters.join(', ')}</span></th>
      <td><span class={`badge ${badge.tone}`}>{badge.name}</span><span class="block muted">{topic.problem}</span></td>
      <td>
        {topic.brokers.map((broker) => (
          <span key={broker.name} class="block" title={`${count(broker.read_queues)} read queues, ${count(broker.write_queues)} write queues`}>
            {broker.name} {restriction(broker) !== null && <span class="badge tone-warn">{restriction(broker)}</span>}
          </span>
        ))}
      </td>
      <td>{isKnown(topic.fetch_ms) ? duration(topic.fetch_ms) : topic.state !== 'loading' && 'timed out'}</td>
      <td>{isKnown(topic.age_ms) ? `${duration(topic.age_ms)} ago` : 'never'}</td>
    </tr>
  );
}
