#include "controller/controller.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <fstream>
#include <optional>

#include "controller/admin/http_listener.h"
#include "controller/config/certificates.h"
#include "controller/config/guard.h"
#include "controller/config/listen_address.h"
#include "controller/config/live_settings.h"
#include "controller/elections/broker_watch.h"
#include "controller/elections/drain_claims.h"
#include "controller/elections/durability_check.h"
#include "controller/elections/failover_monitor.h"
#include "controller/elections/handovers.h"
#include "controller/elections/heartbeat_relay.h"
#include "controller/elections/planned_switches.h"
#include "controller/elections/replica.h"
#include "controller/elections/startup_grace.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/directory.h"
#include "controller/forwarding/doors.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/table.h"
#include "controller/heartbeats/usual_heartbeat.h"
#include "controller/membership/member_changes.h"
#include "controller/participation.h"
#include "controller/preflight.h"
#include "controller/status/member_watch.h"
#include "controller/status/view.h"
#include "controller/storage/disk_usage.h"
#include "net/alarm.h"
#include "net/clock.h"
#include "net/open_files.h"
#include "net/scope.h"
#include "raft/frames.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"

namespace gantry::controller {

namespace asio = boost::asio;

namespace {

constexpr std::chrono::milliseconds kTick{20};
constexpr int kLooksMax = 16;  // at the sockets, before what has gathered goes out
// With this many brokers, waking up for each heartbeat costs more CPU than handling it.
constexpr std::size_t kBatchingConnectionsMin = 1'000;
constexpr std::chrono::microseconds kBatchingPause{2'000};
constexpr std::size_t kSnapshotPlaces = 8;
constexpr std::chrono::milliseconds kRetireMax{1'000};
constexpr std::chrono::milliseconds kHeartbeatReportTimeout{3'000};
constexpr std::chrono::milliseconds kOverloadedReportTimeout{30'000};
constexpr std::chrono::milliseconds kIdentityTimeout{1'500};  // to ask a node that is to be taken in who it is
// Beyond this many, an idle one is closed. Probes and handovers take turns, so that they need fewer.
constexpr std::size_t kBrokerConnectionsMax = 4'096;
constexpr std::chrono::milliseconds kBrokerIdleTimeout{15'000};
// Shorter than the timeouts of requests, so that an unreachable broker can be told from an unresponsive one.
constexpr std::chrono::milliseconds kBrokerConnectTimeout{2'000};

// How many connections the kernel queues for a listening socket.
std::uint64_t accept_queue_length() {
  std::uint64_t limit = 0;
  std::ifstream("/proc/sys/net/core/somaxconn") >> limit;
  return limit > 0 && limit < SOMAXCONN ? limit : SOMAXCONN;
}

// Clients must leave some descriptors for the log's files and for the connections to other nodes.
std::size_t connections_allowed(std::size_t configured) {
  constexpr std::size_t kReservedPart = 16;
  const std::size_t files = net::raise_open_files_max();
  const std::size_t possible = files - files / kReservedPart;
  if (files == 0 || configured <= possible) return configured;
  spdlog::info("controller: accepts at most {} connections, because the limit of open files is {}", possible, files);
  return possible;
}

}  // namespace

// The log is opened after the replica that listens to it, so calls go through here.
class Controller::Impl final : public ReplicatedLog {
 public:
  Impl(asio::io_context& io, Config config, WatchedCertificates certificates)
      : io_(io),
        meters_{.requests = RequestMeter(routes().size())},
        config_(std::move(config)),
        certificates_(std::move(certificates)),
        guard_(config_),
        directory_(config_),
        settings_(config_),
        client_(io, peer_client()),
        broker_client_(io, broker_client()),
        replica_(replica_settings(), *this, {net::steady_now_ms, net::unix_now_ms, [this] { flush_soon(); }}),
        log_meter_(replica_, net::steady_now_us),
        participation_(io, client_, config_, certificates_, meters_.raft, log_meter_, participation_env()),
        forwarder_(client_, replica_, directory_),
        doors_(io, client_, replica_),
        member_changes_(config_, replica_, directory_, member_changes_env()),
        member_watch_(client_, replica_, directory_, group_status()),
        survey_(replica_, std::bind_front(&Impl::call_broker, this)),
        queue_survey_(replica_, std::bind_front(&Impl::call_broker, this)),
        handovers_(replica_, std::bind_front(&Impl::call_broker, this), config_.tune_brokers),
        switches_(replica_, std::bind_front(&Impl::call_broker, this)),
        broker_watch_(replica_, std::bind_front(&Impl::call_broker, this)),
        stalls_(replica_, handovers_, switches_, std::bind_front(&Impl::call_broker, this)),
        monitor_(replica_, config_, find_java_store(config_), &survey_, &stalls_, &queue_survey_),
        context_{replica_,
                 forwarder_,
                 directory_,
                 config_.spread_brokers ? &doors_ : nullptr,
                 settings_,
                 group_status(),
                 [this](RaftThread::StatusCallback done) {
                   if (auto* raft = participation_.raft()) return raft->status_after_snapshots(std::move(done));
                   done({});  // of no group yet
                 },
                 config_,
                 participation_.identity(),
                 member_changes_,
                 participation_.twins(),
                 monitor_,
                 handovers_,
                 switches_,
                 drains_,
                 [this] { return participation_.force_founding(); },
                 [this] {
                   NodeView view;
                   participation_.describe(view, replica_.members());
                   return view.waits_for;
                 },
                 [this](MonotonicMs delay_ms, std::move_only_function<void()> call) {
                   scope_.after(std::chrono::milliseconds(delay_ms), std::move(call));
                 }},
        ticking_(io, [this] { tick(); }),
        retiring_(io) {}

  Result<void> start(Controller& owner) {
    if (auto checked = check_config(config_); !checked) return checked;
    if (may_change_address(config_)) startup_grace_.emplace(replica_, std::bind_front(&Impl::call_broker, this));
    const ListenAddress listen = choose_listen_address(config_);
    if (!listen.note.empty()) spdlog::info("controller: {}", listen.note);
    remoting::ServerConfig server;
    server.host = listen.endpoint.host;
    server.port = listen.endpoint.port;
    server.limits.connections_max = connections_allowed(config_.connections_max);
    server.tls = certificates_.current().clients;
    server.tls_required = config_.tls_required;
    auto raft = std::make_shared<remoting::OtherProtocol>();
    raft->first_byte = raft::kMagic.front();
    raft->take = [this](asio::ip::tcp::socket socket, const asio::ip::tcp::endpoint& remote) {
      if (auto* member = participation_.raft()) member->accept(std::move(socket), remote);
    };
    server.other = std::move(raft);
    server_.emplace(io_, std::move(server));
    // the port first: a second controller on this machine should hear of the port, not of the log
    if (auto started = server_->start(); !started) return started;

    // The monitor repeats this warning, but only once the group has formed.
    if (const auto store = find_java_store(config_); store && is_first_start(config_))
      monitor_.warn(import_pending_alert(*store, config_));
    monitor_.set_certificates(certificates_.current().expiry);
    listen_to_replica(owner);
    if (auto opened = participation_.open(); !opened) return opened;

    for (std::uint32_t kind = 0; kind < routes().size(); ++kind) {
      const Route& route = routes()[kind];
      const bool timed = route.code != wire::request_code::kBrokerHeartbeat;
      if (!timed) server_->use_shortcut(std::bind_front(&Impl::take_heartbeat, this, kind));
      server_->handle(route.code, [this, kind, timed, &route](remoting::Request&& request) {
        meters_.requests.begin(request, kind, timed);
        if (auto allowed = check_operator(route, request); !allowed) return refuse(request.reply, allowed.error());
        route.handle(context_, std::move(request));
      });
    }
    server_->on_closed([this](const std::shared_ptr<remoting::Peer>& peer, const remoting::Closing& closing) {
      replica_.connection_closed(peer->id(), closing.by_peer);
    });
    if (config_.http) {
      auto listener = HttpListener::start(io_, *config_.http, http_sources());
      if (!listener) return std::unexpected(in_context("the HTTP port", listener.error()));
      http_ = std::move(*listener);
    }
    participation_.start();
    tick();
    return {};
  }

  std::string http_url() const { return http_ ? http_->url() : std::string(); }

  std::uint16_t port() const { return server_->port(); }

  std::chrono::microseconds pause() const {
    return server_->stats().connections >= kBatchingConnectionsMin ? kBatchingPause : std::chrono::microseconds::zero();
  }

  void retire(std::function<void()> done) {
    if (!participation_.raft() || !replica_.leads()) return done();
    retired_ = std::move(done);
    retiring_.expires_after(kRetireMax);
    retiring_.async_wait([this](boost::system::error_code error) {
      if (!error) has_retired();
    });
    participation_.raft()->status([this](const raft::GroupStatus& status) {
      const auto next = successor(status);
      if (!next) return has_retired();
      spdlog::info("controller: handing leadership over to {}", directory_.name_of(*next));
      participation_.raft()->transfer(*next, [this](const Result<void>& begun) {
        if (!begun) has_retired();
      });
    });
  }

  void stop() {
    if (scope_.is_cancelled()) return;
    scope_.cancel();
    ticking_.stop();
    doors_.stop();
    retiring_.cancel();
    if (http_) http_->stop();
    participation_.stop();
    replica_.stop();
    switches_.tick(false);
    handovers_.tick(false);
    if (server_) server_->stop();
    client_.stop();
    broker_client_.stop();
  }

  // ReplicatedLog
  void propose(Token token, std::string entry) override {
    log_meter_.propose(token, entry.size());
    participation_.raft()->propose(token, std::move(entry));
  }
  void read(Token token) override {
    log_meter_.read();
    if (auto* raft = participation_.raft()) return raft->read(token);
    replica_.on_read(token, fail(Errc::unavailable,
                                 "this controller has not joined a cluster yet; its log says what it is "
                                 "waiting for"));
  }
  void applied(raft::Index index) override { participation_.raft()->applied(index); }
  void snapshot(raft::Index index, std::string bytes) override {
    participation_.raft()->snapshot(index, std::move(bytes));
  }

 private:
  // Requests are handed on under our own name: who may have them done was asked where they came in.
  remoting::ClientConfig peer_client() const {
    remoting::ClientConfig client;
    client.tls = certificates_.current().peers_out;
    if (!config_.operators.empty())
      client.sign = [this](wire::Command& request) { wire::sign(request, config_.operators.front()); };
    return client;
  }

  remoting::ClientConfig broker_client() const {
    remoting::ClientConfig client;
    client.connections_max = kBrokerConnectionsMax;
    client.frame.frame_bytes_max = kMetadataBytesMax;
    client.idle_timeout = kBrokerIdleTimeout;
    client.connect_timeout = kBrokerConnectTimeout;
    if (config_.broker_user)
      client.sign = [this](wire::Command& request) { wire::sign(request, *config_.broker_user); };
    return client;
  }

  void call_broker(const std::string& address, wire::Command request, MonotonicMs timeout_ms, BrokerResponse done) {
    broker_client_.call(
        address, std::move(request), std::chrono::milliseconds(timeout_ms),
        scope_.guard([done = std::move(done)](const Result<wire::Command>& response) { done(response); }));
  }

  bool take_heartbeat(std::uint32_t kind, std::string_view frame, const remoting::Peer& from) {
    std::optional<Heartbeat> heartbeat = read_usual_heartbeat(frame);
    if (!heartbeat) return false;
    heartbeat->connection = from.id();
    heartbeat->source = from.address();
    replica_.heartbeat(*heartbeat);
    meters_.requests.count_success(kind);
    return true;
  }

  Result<void> check_operator(const Route& route, const remoting::Request& request) const {
    const NeedsOperator is_restricted = guard_.enabled() ? route.needs_operator : route.needs_same_host;
    if (!is_restricted || !is_restricted(request.command)) return {};
    if (guard_.enabled()) return guard_.check(request.command, *request.from);
    if (!route.is_for_leader || replica_.leads())
      return check_same_host(request.from->endpoint().address(), request.from->local_endpoint().address());
    const auto leader = directory_.address_of(replica_.leadership().leader);
    if (!leader) return fail(Errc::unavailable, "no controller leads just now; try again");
    return fail(Errc::unavailable, "without operators' keys, send this to the leader {} at {}, from its own host",
                directory_.name_of(replica_.leadership().leader), *leader);
  }

  ReplicaSettings replica_settings() const {
    ReplicaSettings settings;
    settings.unclean_election = config_.unclean_election;
    settings.heartbeat_timeout_ms = config_.heartbeat_timeout_ms;
    // All nodes apply the same entries: each stands still for its snapshot at another one, so that a majority goes on.
    const auto own = std::ranges::find(config_.peers, config_.self, &Peer::name);
    const std::size_t place = static_cast<std::size_t>(own - config_.peers.begin()) % kSnapshotPlaces;
    settings.snapshot_after_entries += settings.snapshot_after_entries / kSnapshotPlaces * place;
    settings.snapshot_after_bytes += settings.snapshot_after_bytes / kSnapshotPlaces * place;
    return settings;
  }

  GroupStatusQuery group_status() {
    return [this](RaftThread::StatusCallback done) {
      if (auto* raft = participation_.raft()) return raft->status(std::move(done));
      done({});  // of no group yet
    };
  }

  HeartbeatRelay::Fetch heartbeat_fetcher() {
    return [this](const raft::Member& peer, std::string query, HeartbeatRelay::Done done) {
      wire::Command request = wire::make_request(wire::request_code::kGantryControllerHeartbeats);
      request.body = std::move(query);
      const auto timeout = replica_.settled() ? kHeartbeatReportTimeout : kOverloadedReportTimeout;
      client_.call(peer.address, std::move(request), timeout, [done = std::move(done)](Result<wire::Command> response) {
        if (!response) return done(std::unexpected(response.error()));
        if (response->code != wire::response_code::kSuccess)
          return done(fail(Errc::unavailable, "response code {}", response->code));
        done(std::move(response->body));
      });
    };
  }

  Participation::Env participation_env() {
    return {[this](raft::NodeId self) {
              if (config_.spread_brokers) doors_.start(self);
              relay_.emplace(replica_, self, heartbeat_fetcher());
            },
            [this](const Error& error) { replica_.on_failed(error); }};
  }

  MemberChanges::Env member_changes_env() {
    MemberChanges::Env env;
    env.status = group_status();
    env.change = [this](raft::MemberChange change, RaftThread::Proposed done) {
      participation_.raft()->change(std::move(change), std::move(done));
    };
    env.transfer = [this](raft::NodeId to, RaftThread::Done done) {
      participation_.raft()->transfer(to, std::move(done));
    };
    env.identity = [this](const std::string& address, std::function<void(Result<PeerIdentity>)> done) {
      client_.call(address, wire::make_request(wire::request_code::kGantryControllerIdentity), kIdentityTimeout,
                   [done = std::move(done)](Result<wire::Command> answer) {
                     if (!answer) return done(std::unexpected(answer.error()));
                     done(parse_peer_identity(answer->body));
                   });
    };
    return env;
  }

  void listen_to_replica(Controller& owner) {
    replica_.on_members_changed = [this] {
      directory_.set_members(replica_.members());
      participation_.members_changed(replica_.members());
    };
    replica_.on_election = [this](const replication::ElectMaster& election, const replication::Outcome& outcome) {
      // names that nobody has registered are not counted: strangers could invent any number
      if (const auto* set = replica_.state().find(election.broker_name))
        meters_.held(election, outcome, set->cluster_name);
    };
    replica_.on_sets_gone = [this] { meters_.keep_only(replica_.state()); };
    replica_.on_role_changed = [this](const replication::RoleChanged& change, bool leads) {
      if (leads && !change.record.is_planned_stop()) meters_.changed(change.record.reason);
      const auto* set = replica_.state().find(change.broker_name);
      if (!leads || !set || !settings_.notify_role_changed()) return;
      const MetadataPtr planned = switches_.inheritance(set->broker_name);
      handovers_.begin(*set, planned ? planned : survey_.inheritance(*set));
    };
    replica_.probe = std::bind_front(&BrokerWatch::probe, &broker_watch_);
    replica_.find_comparison = [this](std::string_view set, std::string_view address) {
      const QueueSurvey::Comparisons& slaves = queue_survey_.comparisons(set);
      const auto found = slaves.find(address);
      return found == slaves.end() ? nullptr : &found->second;
    };
    replica_.on_loss = std::bind_front(&FailoverMonitor::on_loss, &monitor_);
    stalls_.on_switched = std::bind_front(&FailoverMonitor::on_automatic_switch, &monitor_);
    replica_.on_caught_up = std::bind_front(&FailoverMonitor::on_caught_up, &monitor_);
    replica_.on_short_master = std::bind_front(&FailoverMonitor::on_short_master, &monitor_);
    replica_.on_leadership_changed = [this] { tell_leadership(); };
    // later, not from within the call that brings it: who hears of it stops us
    replica_.on_stopped = [this, &owner](const Error& error) {
      later([&owner, error] {
        if (owner.on_stopped) owner.on_stopped(error);
      });
    };
    settings_.on_change = [this] { replica_.allow_unclean_election(settings_.unclean_election()); };
  }

  void tell_leadership() {
    const auto& leadership = replica_.leadership();
    if (replica_.leads()) {
      spdlog::info("controller: leads in term {}", leadership.term);
    } else if (leadership.leader != 0) {
      spdlog::info("controller: follows {} in term {}", directory_.name_of(leadership.leader), leadership.term);
    } else {
      spdlog::info("controller: no leader in term {}", leadership.term);
    }
    if (retired_ && !replica_.leads()) has_retired();
  }

  HttpListener::Sources http_sources() {
    return {[this] { return node_view(); },
            [this] {
              return NumbersView{node_view(),          meters_.requests.kinds(),
                                 meters_.elections,    {std::begin(meters_.changes), std::end(meters_.changes)},
                                 log_meter_.numbers(), meters_.raft,
                                 server_->stats()};
            },
            [this](std::string_view after, std::size_t count) { return sets_after(replica_, after, count); },
            [directory = config_.data_directory] { return bytes_below(directory); }};
  }

  NodeView node_view() const {
    NodeView view = view_of(replica_, directory_, config_);
    participation_.describe(view, replica_.members());
    view.term = meters_.raft->term;
    view.commit = meters_.raft->commit;
    view.last = meters_.raft->last;
    view.snapshot = meters_.raft->snapshot;
    view.raft_silent_ms = view.member ? meters_.raft->silent_ms() : 0;
    view.connections = server_->stats().connections;
    view.failover = monitor_.health();
    if (view.member) member_watch_.add_to(view);
    return view;
  }

  void has_retired() {
    retiring_.cancel();
    if (auto done = std::exchange(retired_, nullptr)) later(std::move(done));
  }

  // Unless we are stopped before.
  void later(std::function<void()> call) { asio::post(io_, scope_.guard(std::move(call))); }

  // For connections that begin from now on.
  void use_certificates() {
    const Certificates& now = certificates_.current();
    server_->use_tls(now.clients);
    client_.use_tls(now.peers_out);
    participation_.use_certificates();
    monitor_.set_certificates(now.expiry);
  }

  void tick() {
    ticking_.ring_after(kTick);  // whatever happens below
    if (certificates_.look()) use_certificates();
    if (config_.reload_keys && config_.reload_keys(config_)) guard_ = Guard(config_);
    const std::uint64_t accepted = server_->stats().accepted;
    if (accepted - std::exchange(accepted_, accepted) >= accept_queue_length_) replica_.accept_queue_overflowed();
    replica_.tick(relay_ ? relay_->complete_until() : replica_.now());
    if (relay_) relay_->tick();
    if (startup_grace_) startup_grace_->tick();
    switches_.tick(settings_.notify_role_changed());
    handovers_.tick(settings_.notify_role_changed());
    if (!replica_.probes_queued() && !handovers_.queued()) {  // Sets that cannot serve come first.
      survey_.tick();
      queue_survey_.tick();
      broker_watch_.tick();
    }
    const bool remedies = settings_.automatic_remedies();
    stalls_.tick({.removes_slaves = remedies, .switches = remedies && settings_.notify_role_changed()});
    drains_.tick();
    monitor_.tick();
    durability_.tick();
    member_changes_.tick();
    member_watch_.tick(http_ && participation_.raft() != nullptr);
  }

  // What comes while the sockets have more goes out as one entry and one read round: each costs a sync of every disk, and a
  // message to every node and back, however much it holds.
  void flush_soon() {
    if (!std::exchange(flushing_, true)) look_for_more(0, kLooksMax);
  }
  void look_for_more(std::size_t gathered, int looks) {
    later([this, gathered, looks] {
      if (const std::size_t now = replica_.gathered(); now > gathered && looks > 0)
        return look_for_more(now, looks - 1);
      flushing_ = false;
      replica_.flush();
    });
  }

  asio::io_context& io_;
  Meters meters_;  // requests that wait anywhere below are counted when they are given up
  Config config_;
  WatchedCertificates certificates_;
  Guard guard_;
  Directory directory_;
  LiveSettings settings_;
  remoting::Client client_;         // of other controllers
  remoting::Client broker_client_;  // brokers are told in plain: their certificates are not of our authority
  Replica replica_;
  LogMeter log_meter_;
  Participation participation_;
  Forwarder forwarder_;
  Doors doors_;
  MemberChanges member_changes_;
  MemberWatch member_watch_;
  ReplicaSurvey survey_;
  QueueSurvey queue_survey_;
  Handovers handovers_;
  PlannedSwitches switches_;
  BrokerWatch broker_watch_;
  StallWatch stalls_;
  FailoverMonitor monitor_;
  DrainClaims drains_{replica_};
  std::optional<HeartbeatRelay> relay_;  // Set once this node is a member of a group.
  std::optional<StartupGrace> startup_grace_;
  ControllerContext context_;
  std::optional<remoting::Server> server_;
  std::unique_ptr<HttpListener> http_;
  DurabilityCheck durability_{broker_client_, replica_};
  net::Alarm ticking_;
  asio::steady_timer retiring_;
  std::function<void()> retired_;
  const std::uint64_t accept_queue_length_ = accept_queue_length();
  std::uint64_t accepted_ = 0;  // Connections, until the last tick.
  bool flushing_ = false;
  net::Scope scope_{io_};
};

Controller::Controller(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Controller::~Controller() { stop(); }

Result<std::unique_ptr<Controller>> Controller::start(asio::io_context& io, Config config) {
  auto certificates = WatchedCertificates::load(config.tls);
  if (!certificates) return std::unexpected(certificates.error());
  std::unique_ptr<Controller> controller(
      new Controller(std::make_unique<Impl>(io, std::move(config), std::move(*certificates))));
  if (auto started = controller->impl_->start(*controller); !started) return std::unexpected(started.error());
  return controller;
}

std::uint16_t Controller::port() const { return impl_->port(); }
std::chrono::microseconds Controller::pause() const { return impl_->pause(); }
std::string Controller::http_url() const { return impl_->http_url(); }
void Controller::retire(std::function<void()> done) { impl_->retire(std::move(done)); }
void Controller::stop() { impl_->stop(); }

}  // namespace gantry::controller
