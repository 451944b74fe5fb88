// The contract between the page and `gantry proxy`: what the server sends, and nothing else. The C++ side
// (src/proxy/admin/page_json.cc) writes exactly these shapes; the page reads nothing that is not named here.
//
//   GET /api/proxy                                               one Proxy
//   GET /api/topics[?search=&state=&sort=&offset=&limit=]        one List; query.ts says what each may be
//   GET /api/topics/TOPIC                                        one OpenTopic
//   GET /explain?topic=&code=                                    one Explanation
//
// Rules as in ../api.ts: unknown is null, never 0; units are last in the name; instants are Unix time in milliseconds.
// Rates are a second, over the last seconds; unknown in the first two after the start.
import type { Maybe } from '../api';

export interface Proxy {
  now_ms: number;
  /** Whether clients are served, and in one line why not. */
  ready: boolean;
  why: string;
  draining: boolean;
  /** Of the file of clusters and routes as it is now; what it said before is in use. */
  config_error: string | null;
  /** How long the time was that the rates are of. */
  rates_over_ms: Maybe;
  requests_rate: Maybe;
  failures_rate: Maybe;
  /** At most 20, the worst first. */
  outages: Outage[];
  listeners: Listener[];
  clusters: Cluster[];
  routes: Route[];
  /** Present with --xds. Written by src/proxy/admin/xds_view.cc. */
  xds?: Xds;
  /** Present with --pull-via-pop. Written by proxy/admin/converted_groups_view.cc. */
  pull_via_pop?: ConvertedGroup[];
}

/**
 * At least 1 % of a topic's sends or lookups, or half of its reads, have failed within `rates_over_ms`. Lookups of a topic
 * that no name server knows count for as long as clients repeat them.
 */
export interface Outage {
  topic: string;
  requests: 'sends' | 'reads' | 'lookups';
  failed: number;
  completed: number;
  by_code: FailureCount[];
  /** The hosts of up to three of its recent clients. */
  clients: string[];
}

/** Lists of these have the most frequent code first. */
export interface FailureCount {
  /** RocketMQ's response code. */
  code: number;
  count: number;
}

export interface ConvertedGroup {
  group: string;
  consumers: number;
  held_messages: number;
  /** null: no message is held. */
  oldest_held_ms: Maybe;
  /** This and the following counts are since the proxy's start. */
  messages: number;
  redeliveries: number;
  renewals: number;
  releases: number;
  refused_consumers: number;
  last_refusal: string | null;
  warnings: string[];
}

export interface Xds {
  servers: string;
  node_id: string;
  connected: boolean;
  /** The control plane in use and its protocol; null while disconnected. */
  server: string | null;
  protocol: 'delta' | 'sotw' | null;
  disconnected_ms: Maybe;
  /** Why all routes may be out of date. */
  stale_reason: string | null;
  parked_requests: number;
  /** Brokers that serve reads, but accept sends for none of the loaded topics. */
  read_only_brokers: string[];
  topics_total: number;
  /** At most 50: first those with problems, then the most recently updated. */
  topics: XdsTopic[];
}

export interface XdsTopic {
  topic: string;
  state: 'loading' | 'ready' | 'missing' | 'unavailable';
  stale: boolean;
  /** The resource that is rejected, missing or late. */
  problem: string | null;
  version: string | null;
  /** How long the first fetch took; null if it has not succeeded in time. */
  fetch_ms: Maybe;
  /** Since the last update. */
  age_ms: Maybe;
  clusters: string[];
  brokers: XdsBroker[];
}

export interface XdsBroker {
  name: string;
  read_queues: number;
  write_queues: number;
}

export interface Listener {
  address: string;
  /** The one broker that it stands for; null: all. */
  broker: string | null;
  connections: number;
  /** Connections closed at once because there were too many, since the start. */
  refused: number;
}

export interface Cluster {
  name: string;
  name_servers: string;
  /** Whether its name servers did, when they were asked last. */
  answered: boolean;
  /** Brokers that have left its name servers within the last ten minutes, and do not respond. */
  missing_brokers: string[];
  brokers: Broker[];
}

export interface Broker {
  name: string;
  /** Its address; null: it has none now. */
  master: string | null;
  slaves: number;
  /** Another cluster has a broker of that name, which is reached in its place. */
  hidden: boolean;
  /** It gives no answers, and is asked nothing but whether it is back. */
  ejected: boolean;
  /** It answers, but no messages that are sent to it. */
  hangs: boolean;
  connections: number;
  /** Requests without an answer yet. */
  active: number;
  /** Requests that wait for messages. */
  waiting: number;
  requests_rate: Maybe;
  unanswered_rate: Maybe;
  /** Sends that it has responded to with an error. */
  rejected_rate: Maybe;
  /** null: it has not responded to a client yet. */
  responded_ago_ms: Maybe;
}

export interface Route {
  name: string;
  /** "topic prefix orders-, who sends"; "everything". */
  match: string;
  to: { cluster: string; subset: string; weight: number }[];
  /** Who chooses the queue of a message that is sent: "producer", or how this proxy does. */
  balance: string;
  /** On other brokers, of a message that surely was not stored. */
  retries: number;
}

export interface List {
  total: number;
  /** Topics with failures lately. */
  failing: number;
  /** Topics that the query chooses; `topics` are those from `offset` on, up to `limit`. */
  matching: number;
  offset: number;
  topics: Topic[];
}

export interface Topic {
  /** "(none)": of requests that concern no topic, as heartbeats. "(others)": those that came when there were thousands. */
  topic: string;
  clusters: string[];
  sends_rate: Maybe;
  reads_rate: Maybe;
  failures_rate: Maybe;
  /** From a send to its answer, lately; null: not known, or nothing was sent. */
  send_mean_us: Maybe;
  /** 99 of 100 were answered within this; null too when that is beyond 10 s. */
  send_p99_within_us: Maybe;
  /** Since the start. */
  requests: number;
  failures: number;
}

export interface OpenTopic extends Topic {
  by_request: {
    request: string;
    cluster: string | null;
    rate: Maybe;
    failures_rate: Maybe;
    mean_us: Maybe;
    p99_within_us: Maybe;
    active: number;
    requests: number;
    failures: number;
    failures_by_code: FailureCount[];
  }[];
}

export interface Explanation {
  /** null: none matches, and clients see all clusters as one. */
  route: string | null;
  /** Until a change counts for producers, and what was before does: consumers do not know the new queues yet. 0: there is none. */
  changesInSeconds: number;
  skipped: { route: string; because: string }[];
  /** share: of the writable queues, 0 to 1; null: the topic has none there. */
  to: { cluster: string; subset: Record<string, string>; weight: number; share: Maybe; brokers: string[]; silent: string[]; whyNone: string | null }[];
}
