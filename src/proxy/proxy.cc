#include "proxy/proxy.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <unordered_map>
#include <utility>

#include "net/alarm.h"
#include "net/endpoint.h"
#include "net/log_limit.h"
#include "net/spawn.h"
#include "net/watched_tls.h"
#include "proxy/admin/access_log.h"
#include "proxy/admin/admin_listener.h"
#include "proxy/admin/traffic.h"
#include "proxy/admin/view.h"
#include "proxy/config/settings.h"
#include "proxy/config/watched_mesh.h"
#include "proxy/discovery/upstreams.h"
#include "proxy/downstream/draining.h"
#include "proxy/downstream/gathering.h"
#include "proxy/downstream/session.h"
#include "proxy/filters/group_names.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/request_table.h"
#include "proxy/router/balancer.h"
#include "proxy/router/forwarder.h"
#include "proxy/router/name_service.h"
#include "proxy/upstream/endpoints.h"
#include "proxy/upstream/health_checks.h"
#include "rocketmq/route.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

class Proxy::Impl {
 public:
  Impl(asio::io_context& io, Config config)
      : io_(io),
        config_(std::move(config)),
        upstreams_(io, config_.away_after),
        names_(
            upstreams_,
            [this](const remoting::Peer& client, std::string_view broker) { return address_for(client, broker); },
            config_.consumers_know_after),
        endpoints_(config_.endpoint_limits),
        group_names_(config_.consumer_groups),
        brokers_(io, broker_client(config_)) {
    if (!config_.mesh_file.empty())
      watched_.emplace(io, config_.mesh_file, config_.mesh.clusters,
                       [this](Mesh mesh) { return use(std::move(mesh)); });
    listeners_.push_back(listener_of({}, config_.listen.port));
    for (const auto& [broker, port] : config_.broker_ports) listeners_.push_back(listener_of(broker, port));
    for (std::size_t i = 0, all = listeners_.size(); config_.vip_channel && i < all; ++i) {  // after all others
      const std::uint16_t port =
          i == 0 ? config_.listen.port : config_.broker_ports.find(listeners_[i]->broker)->second;
      if (port > kVipPortBelow) listeners_.push_back(listener_of(listeners_[i]->broker, port - kVipPortBelow));
    }
  }

  Result<void> start() {
    brokers_.handle_others([this](remoting::Request&& request) {
      const auto session = by_broker_connection_.find(request.from->id());
      const auto alive = session == by_broker_connection_.end() ? nullptr : session->second.lock();
      if (!alive) return request.reply.send(rc::kSystemError, "the client is gone");
      if (!sessions_.contains(alive->client())) return alive->left_behind(request);
      group_names_.to_client(request.command);
      name_broker(request, *alive);
      alive->from_broker(std::move(request));
    });
    brokers_.on_closed([this](const std::shared_ptr<remoting::Peer>& broker, const remoting::Closing& closing) {
      if (closing.why.code == Errc::corrupt) ++malformed_responses_;
      const auto connection = by_broker_connection_.extract(broker->id());
      const auto session = connection.empty() ? nullptr : connection.mapped().lock();
      if (!session) return;  // its client went first
      session->lost(broker->id());
      upstreams_.refresh([] {});  // the broker may be down, and another one master
    });
    if (config_.access_log) {
      auto opened = AccessLog::open(*config_.access_log);
      if (!opened) return std::unexpected(opened.error());
      access_log_ = std::move(*opened);
    }
    if (auto secured = start_tls(); !secured) return secured;
    if (watched_) {
      if (auto read = watched_->start(); !read) return read;
    } else if (auto used = use(config_.mesh); !used) {
      return used;
    }
    for (const auto& listener : listeners_) {
      serve(*listener);
      if (auto started = listener->server.start(); !started) return started;
    }
    health_checks_.start();
    upstreams_.refresh([this] { warn_of_settings(config_, upstreams_); });
    return config_.admin ? start_admin() : Result<void>();
  }

  Result<void> use(Mesh mesh) {
    for (const NameServers& cluster : mesh.clusters) {
      if (auto other = check_name_servers(cluster.addresses, config_.listen); !other) return other;
    }
    if (auto used = upstreams_.use(mesh.clusters); !used) return used;
    names_.use(std::move(mesh.routes));
    return {};
  }

  // The client's answer to whether a transaction is to be committed is a one-way request, which must say to which broker. Newer brokers tell it.
  void name_broker(remoting::Request& request, const Session& session) const {
    if (request.command.code != code::kCheckTransactionState || request.command.fields.find("bname")) return;
    const std::string* address = session.address_of(request.from->id());
    const std::string name = address == nullptr ? std::string() : upstreams_.at(*address).broker;
    if (!name.empty()) request.command.fields.add("bname", name);
  }

  std::uint16_t port() const { return listeners_.front()->server.port(); }

  std::string admin_url() const { return admin_ ? admin_->url() : std::string(); }

  void drain(std::function<void()> done, bool others_go_on) {
    for (const auto& listener : listeners_) listener->server.stop_accepting();
    draining_.begin(others_go_on ? config_.keep_places : std::chrono::milliseconds(0), std::move(done));
  }

  std::chrono::microseconds pause() {
    return gathering_.pause(std::chrono::steady_clock::now(), endpoints_.under_way(), endpoints_.ended());
  }

  void stop() {
    if (admin_) admin_->stop();
    if (watched_) watched_->stop();
    tls_alarm_.stop();
    health_checks_.stop();
    for (const auto& listener : listeners_) listener->server.stop();
    draining_.stop();
    sessions_.clear();
    brokers_.stop();
    upstreams_.stop();
  }

 private:
  // Where clients come in: to all brokers, or to one that has a port of its own.
  struct Listener {
    std::string broker;  // empty: all
    remoting::Server server;
  };
  std::unique_ptr<Listener> listener_of(std::string broker, std::uint16_t port) const {
    remoting::ServerConfig server{.host = config_.listen.host,
                                  .port = port,
                                  .limits = config_.limits,
                                  .tls_required = config_.tls_required,
                                  .open = clients_};
    return std::unique_ptr<Listener>(new Listener{std::move(broker), {io_, std::move(server)}});
  }

  static remoting::ClientConfig broker_client(const Config& config) {
    remoting::ClientConfig client;
    client.frame = config.limits.frame;
    client.connections_max = std::numeric_limits<std::size_t>::max();  // the clients' connections bound them
    // What was read of a client is taken: it is held up by not being read, as by its broker, and not by refusals.
    client.unsent_bytes_max = 2 * (config.limits.in_flight_bytes_max + config.limits.frame.frame_bytes_max);
    return client;
  }

  Result<void> start_tls() {
    if (config_.tls) {
      auto watched = net::WatchedTls::server(*config_.tls);
      if (!watched) return std::unexpected(watched.error());
      tls_ = std::move(*watched);
    }
    if (config_.upstream_tls) {
      auto watched = net::WatchedTls::client(*config_.upstream_tls);
      if (!watched) return std::unexpected(watched.error());
      upstream_tls_ = std::move(*watched);
    }
    if (tls_ || upstream_tls_) use_tls();
    return {};
  }

  void use_tls() {
    tls_alarm_.ring_after(net::WatchedTls::kLookInterval);
    if (tls_) {
      for (const auto& listener : listeners_) listener->server.use_tls(tls_->current());
    }
    if (upstream_tls_) {
      brokers_.use_tls(upstream_tls_->current());
      upstreams_.use_tls(upstream_tls_->current());
    }
  }

  // Some end meanwhile.
  void for_each_session(const std::function<void(Session&)>& act) {
    for (const auto& [id, session] : std::map(sessions_.begin(), sessions_.end())) act(*session);
  }

  Result<void> start_admin() {
    AdminListener::Sources sources;
    sources.view = [this] { return view(); };
    sources.explain = [this](AdminListener::Question question, std::function<void(Result<Explanation>)> answer) {
      net::spawn(io_, "the explanation of a route", explain(std::move(question), std::move(answer)));
    };
    sources.drain = [this] { drain(nullptr, true); };
    auto admin = AdminListener::start(io_, *config_.admin, config_.stat_prefix, std::move(sources));
    if (!admin) return std::unexpected(admin.error());
    admin_ = std::move(*admin);
    return {};
  }

  asio::awaitable<void> explain(AdminListener::Question question, std::function<void(Result<Explanation>)> answer) {
    const bool reads = question.code == routing::kReads;
    auto explanation = co_await names_.explain(std::move(question.topic), question.code, std::move(question.headers),
                                               std::move(question.source));
    if (explanation) {
      for (Explanation::Share& share : explanation->shares) {
        std::ranges::copy_if(share.brokers, std::back_inserter(share.silent),
                             [&](const std::string& broker) { return is_silent(broker, reads); });
      }
    }
    answer(std::move(explanation));
  }

  bool is_silent(const std::string& broker, bool reads) const {
    const std::string* address = upstreams_.address(broker, reads);
    return address == nullptr || endpoints_.gives_no_answers(*address, !reads, steady_now_ms());
  }

  ProxyView view() const {
    ProxyView view{.traffic = traffic_.series(),
                   .malformed_requests = malformed_requests_,
                   .malformed_responses = malformed_responses_,
                   .rate_limited = rate_limited_,
                   .routes = names_.routes(),
                   .config_error = watched_ ? watched_->error() : std::string(),
                   .draining = draining_.has_begun()};
    for (const UpstreamPtr& upstream : upstreams_.all()) {
      auto& cluster = view.clusters.emplace_back(upstream->name, upstream->cluster->config().name_servers,
                                                 upstream->brokers.answered());
      for (const auto& [name, broker] : upstream->brokers.brokers()) {
        const std::string* master = rocketmq::master_of(broker);
        const std::string* reached = BrokerDirectory::address_of(broker, true);
        cluster.brokers.push_back({name, master == nullptr ? std::string() : *master,
                                   broker.broker_addrs.size() - (master == nullptr ? 0 : 1),
                                   upstreams_.owner(name) != upstream.get(),
                                   reached == nullptr ? std::string() : *reached});
      }
    }
    for (const auto& [address, endpoint] : endpoints_.all()) {
      if (endpoint.health.is_forgotten(steady_now_ms())) continue;
      view.endpoints.push_back({.address = address,
                                .connections = endpoint.connections,
                                .active = endpoint.active,
                                .waiting = endpoint.waiting,
                                .requests = endpoint.requests,
                                .failures = endpoint.failures,
                                .refused = endpoint.refused,
                                .ejected = endpoint.health.is_ejected(),
                                .hangs = endpoint.storing.hangs(steady_now_ms())});
    }
    for (const auto& listener : listeners_) {
      const auto stats = listener->server.stats();
      view.listeners.push_back({net::to_string(net::Endpoint{config_.listen.host, listener->server.port()}),
                                listener->broker, stats.connections, stats.accepted, stats.refused});
    }
    return view;
  }

  void serve(Listener& listener) {
    listener.server.handle_others(
        [this, &listener](remoting::Request&& request) { received(std::move(request), listener.broker); });
    listener.server.on_writable([this](const std::shared_ptr<remoting::Peer>& client) {
      if (const auto session = sessions_.find(client->id()); session != sessions_.end()) session->second->read_on();
    });
    listener.server.on_closed([this](const std::shared_ptr<remoting::Peer>& client, const remoting::Closing& closing) {
      if (closing.why.code == Errc::corrupt) ++malformed_requests_;
      const auto session = sessions_.extract(client->id());
      if (!session.empty()) draining_.left(std::move(session.mapped()));
    });
  }

  // meant: whose port it came to. Empty: that of all.
  void received(remoting::Request&& request, std::string_view meant) {
    auto readable = check_body(request.command);
    if (readable) readable = group_names_.to_brokers(request);
    request.reply.came_at(Traffic::clock_us());
    const RequestKind& kind = kind_of(request.command.code);
    const std::string_view topic = request.command.fields.get(kind.topic_field);
    if (draining_.has_begun()) {
      const auto session = session_of(request.from);
      if (session && !draining_.takes(request, *session)) return;
    }
    const bool is_refused = config_.client_rate_max > 0 && !may_ask(request);
    if (is_refused && !request.command.is_oneway()) {  // who is not told would not try again
      record(request, {.topic = topic});
      ++rate_limited_;
      if (rate_log_.admit())
        spdlog::warn("proxy: {} asks more often than --client-rate lets it, {} times a second", request.from->address(),
                     config_.client_rate_max);
      return request.reply.send(
          rc::kSystemBusy,
          fmt::format("flow control: a client may make {} requests a second at this proxy", config_.client_rate_max));
    }
    if (!readable) {
      record(request, {.topic = topic});
      return request.reply.fail(readable.error());
    }
    if (kind.answered_by == AnsweredBy::name_server) {
      traffic_.begin(request, {}, {});  // not by topic: who mistypes one, again and again, would push others out
      if (access_log_) access_log_->begin(request, {.topic = topic});
      if (const auto session = session_of(request.from)) session->uses(topic);
      return net::spawn(io_, "a request to the name servers", ask_names(std::move(request)));
    }
    auto broker = named_broker(request.command);
    if (!broker && !meant.empty()) broker = meant;
    if (request.command.code == code::kLockBatchMq) balancer_.reads_in_order(request.command);
    settle(std::move(request), std::move(broker), true);
  }

  // may_look: for a broker that is not known yet. Only then can routes say whether a message may go there.
  void settle(remoting::Request&& request, std::optional<std::string> broker, bool may_look) {
    const bool sends = routing::routed_as(request.command.code) == routing::kSends;
    const bool is_unknown = sends && broker && names_.has_routes() && upstreams_.owner(*broker) == nullptr;
    if (is_unknown && (may_look || !upstreams_.all_asked())) {
      std::string wanted = *broker;
      return upstreams_.look_for(
          std::move(wanted), false,
          [this, busy = std::make_unique<Session::Busy>(session_of(request.from)), request = std::move(request),
           broker = std::move(broker)]() mutable { settle(std::move(request), std::move(broker), false); });
    }
    const std::string_view topic = request.command.fields.get(kind_of(request.command.code).topic_field);
    const auto session = sends ? session_of(request.from) : nullptr;
    if (session) session->sends(request.command, topic);
    auto ruling = balancer_.ruling_of(request, topic, broker);
    // a client that always sends would never have an end of what is under way
    const bool is_turned_away =
        session && !request.command.is_oneway() && draining_.has_begun() && !draining_.waits_for_heartbeat(*session);
    if (!ruling.route || is_turned_away) goes_to(request, broker ? std::string_view(*broker) : std::string_view());
    if (is_turned_away) return session->turn_away(std::move(request));
    if (is_unknown && !ruling.route) return request.reply.send(rc::kServiceNotAvailable, no_such_broker(*broker));
    if (ruling.route) return balancer_.send(std::move(request), std::move(ruling), std::move(broker));
    forwarder_.forward(std::move(request), std::move(broker));
  }

  asio::awaitable<void> ask_names(remoting::Request request) {
    const Session::Busy busy(session_of(request.from));
    co_await names_.answer(std::move(request));
  }

  // broker: by name; empty: it is not known. Said again of a message that another broker is to take, it counts where it was tried first, and the log has
  // the last.
  void goes_to(remoting::Request& request, std::string_view broker) {
    const Upstream* upstream = broker.empty() ? nullptr : upstreams_.owner(broker);
    const std::string_view cluster = upstream == nullptr ? std::string_view() : upstream->name;
    if (request.reply.observed().observer == nullptr) {
      const std::string_view topic = request.command.fields.get(kind_of(request.command.code).topic_field);
      record(request, {topic, cluster, broker});
    } else if (access_log_) {
      access_log_->goes_to(request.reply, cluster, broker);
    }
  }

  void record(remoting::Request& request, const AccessLog::Whither& whither) {
    traffic_.begin(request, whither.topic, whither.cluster);
    if (access_log_) access_log_->begin(request, whither);
  }

  bool may_ask(const remoting::Request& request) {
    if (is_always_taken(request.command.code)) return true;
    const auto session = session_of(request.from);
    return !session || session->may_ask(config_.client_rate_max);
  }

  // Null: the client is gone, and nobody would close what is opened for it.
  std::shared_ptr<Session> session_of(const std::shared_ptr<remoting::Peer>& client) {
    if (!client->is_open()) return nullptr;
    auto& session = sessions_[client->id()];
    if (!session) {
      session = std::make_shared<Session>(
          client, brokers_, endpoints_, kept_,
          [this](std::string_view address) { return upstreams_.at(address).cluster; },
          [this, id = client->id()](std::uint64_t connection) {
            if (const auto opened = sessions_.find(id); opened != sessions_.end())
              by_broker_connection_[connection] = opened->second;
          });
      if (draining_.has_begun()) session->leave_after_next();
    }
    return session;
  }

  // Where this client reaches the broker.
  std::string address_for(const remoting::Peer& client, std::string_view broker) const {
    const auto own =
        std::ranges::find(listeners_, broker, [](const auto& listener) { return std::string_view(listener->broker); });
    const bool has_own = own != listeners_.end() && !broker.empty();
    const std::uint16_t port = (has_own ? *own : listeners_.front())->server.port();
    if (!config_.advertised) return net::to_string(asio::ip::tcp::endpoint(client.local_endpoint().address(), port));
    return net::to_string(net::Endpoint{config_.advertised->host, has_own ? port : config_.advertised->port});
  }

  asio::io_context& io_;
  Config config_;
  Traffic traffic_;                        // this and the next outlive all requests
  std::unique_ptr<AccessLog> access_log_;  // null: none
  Upstreams upstreams_;
  NameService names_;
  Endpoints endpoints_;
  KeptBytes kept_{std::size_t{256} * 1024 * 1024, 256 * 1024};  // a heartbeat takes some KiB
  GroupNames group_names_;
  Gathering gathering_;
  remoting::Client brokers_;
  Forwarder forwarder_{io_,
                       upstreams_,
                       names_,
                       endpoints_,
                       brokers_,
                       config_.request_timeout,
                       config_.members_known_after,
                       [this](const std::shared_ptr<remoting::Peer>& client) { return session_of(client); }};
  Balancer balancer_{io_,
                     upstreams_,
                     names_,
                     endpoints_,
                     forwarder_,
                     config_.request_timeout,
                     [this](const std::shared_ptr<remoting::Peer>& client) { return session_of(client); },
                     [this](remoting::Request& message, std::string_view broker) { goes_to(message, broker); }};
  std::unordered_map<std::uint64_t, std::shared_ptr<Session>> sessions_;            // by the client's connection
  std::unordered_map<std::uint64_t, std::weak_ptr<Session>> by_broker_connection_;  // by that to a broker
  std::uint64_t malformed_requests_ = 0, malformed_responses_ = 0, rate_limited_ = 0;
  net::LogLimit rate_log_;
  Draining draining_{io_, [this](const std::function<void(Session&)>& act) { for_each_session(act); }};
  HealthChecks health_checks_{
      io_,
      endpoints_,
      brokers_,
      [this](const std::string& address) { for_each_session([&](Session& session) { session.drop(address); }); },
      [this](const std::string& address) { forwarder_.held().answers(address); },
      [this](const std::string& address) {
        std::map<std::string, bool, std::less<>> have_others;  // topics; there are many messages of few
        const auto has_others = [&](const std::string& topic) {
          const auto [known, is_new] = have_others.try_emplace(topic);
          if (is_new) known->second = forwarder_.has_other_broker(topic, address);
          return known->second;
        };
        for_each_session([&](Session& session) { session.give_up_messages(address, has_others); });
      }};
  std::optional<WatchedMesh> watched_;
  std::shared_ptr<net::WatchedTls> tls_, upstream_tls_;
  net::Alarm tls_alarm_{io_, [this] { use_tls(); }};
  std::unique_ptr<AdminListener> admin_;
  std::shared_ptr<std::size_t> clients_ = std::make_shared<std::size_t>(0);  // connected, at all listeners
  std::vector<std::unique_ptr<Listener>> listeners_;                         // that of all brokers first
};

Proxy::Proxy(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Proxy::~Proxy() { stop(); }

Result<std::unique_ptr<Proxy>> Proxy::start(asio::io_context& io, Config config) {
  auto impl = std::make_unique<Impl>(io, std::move(config));
  if (auto started = impl->start(); !started) return std::unexpected(started.error());
  return std::unique_ptr<Proxy>(new Proxy(std::move(impl)));
}

std::uint16_t Proxy::port() const { return impl_->port(); }
std::string Proxy::admin_url() const { return impl_->admin_url(); }
void Proxy::drain(std::function<void()> done, bool others_go_on) { impl_->drain(std::move(done), others_go_on); }
void Proxy::stop() { impl_->stop(); }
std::chrono::microseconds Proxy::pause() { return impl_->pause(); }

}  // namespace gantry::proxy
