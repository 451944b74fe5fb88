#include "broker/broker.h"

#include <spdlog/spdlog.h>

#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdlib>
#include <random>

#include "broker/access_control.h"
#include "broker/arrivals.h"
#include "broker/clients.h"
#include "broker/config.h"
#include "broker/context.h"
#include "broker/groups.h"
#include "broker/grpc_backend.h"
#include "broker/handlers/handlers.h"
#include "broker/lite_topics.h"
#include "broker/messages.h"
#include "broker/offsets.h"
#include "broker/pops.h"
#include "broker/request_modes.h"
#include "broker/setting_keys.h"
#include "broker/stored_settings.h"
#include "broker/table.h"
#include "broker/topics.h"
#include "broker/transactions.h"
#include "net/alarm.h"
#include "net/endpoint.h"
#include "net/resolver.h"
#include "net/watched_keys.h"
#include "queueing/lite_topics.h"
#include "queueing/queue_locks.h"
#include "queueing/topic_names.h"
#include "store/store.h"
#include "wire/host.h"

namespace gantry::broker {

namespace {

bool is_wildcard(const std::string& host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

bool is_loopback(const std::string& host) {
  if (is_wildcard(host)) return false;
  const auto addresses = net::resolve_blocking(host);
  return addresses && std::ranges::all_of(*addresses, [](const auto& one) { return one.is_loopback(); });
}

// The address of this machine that others most likely reach: where its own name points to.
Result<std::string> machine_address() {
  boost::system::error_code error;
  for (const auto& address : net::resolve_blocking(boost::asio::ip::host_name(error)).value_or(net::Addresses{})) {
    if (!address.is_loopback() && address.is_v4()) return address.to_string();
  }
  return fail(Errc::invalid_argument,
              "listening on all addresses, and this machine's own name has no address that clients could use; "
              "say with --advertise by which host they can");
}

Result<std::string> advertised_host(const Config& config) {
  if (!config.advertised_host.empty()) return config.advertised_host;
  return is_wildcard(config.host) ? machine_address() : Result<std::string>(config.host);
}

// Message ids hold a numeric address: of a name, what it resolves to.
wire::Host store_host(const std::string& host, std::uint16_t port) {
  auto parsed = wire::parse_host(net::to_string(net::Endpoint{host, port}));
  if (parsed) return *parsed;
  for (const auto& address : net::resolve_blocking(host).value_or(net::Addresses{})) {
    if (auto found = wire::parse_host(net::to_string(net::Endpoint{address.to_string(), port}))) return *found;
  }
  return *wire::parse_host(fmt::format("127.0.0.1:{}", port));
}

Result<void> check(const Config& config) {
  if (config.broker_name.empty() || config.cluster_name.empty())
    return fail(Errc::invalid_argument, "broker and cluster need a name");
  if (config.broker_name.find(' ') != std::string::npos)
    return fail(Errc::invalid_argument, "a broker name holds no blanks: receipts separate by them");
  if (config.default_queues < 1 || config.default_queues > config.queues_per_topic_max) {
    return fail(Errc::invalid_argument, "default queues: expected 1 to {}, got {}", config.queues_per_topic_max,
                config.default_queues);
  }
  if (config.message_bytes_max < 1 || config.message_bytes_max + 64 * 1024 > config.limits.frame.frame_bytes_max) {
    return fail(Errc::invalid_argument, "maximum message size: expected 1 to {}, got {}",
                config.limits.frame.frame_bytes_max - 64 * 1024, config.message_bytes_max);
  }
  return {};
}

}  // namespace

Result<void> set_advertised_address(Config& config, const std::string& text) {
  boost::system::error_code not_an_ip;
  boost::asio::ip::make_address(text, not_an_ip);
  Result<net::Endpoint> address = net::Endpoint{text, 0};
  if (not_an_ip && text.contains(':')) address = net::parse_endpoint(text.ends_with(']') ? text + ":0" : text);
  if (!address) return std::unexpected(in_context("--advertise", address.error()));
  config.advertised_host = address->host;
  config.advertised_port = address->port;
  return {};
}

Result<void> set_grpc_address(Config& config, const std::string& text) {
  config.grpc.listen.reset();
  config.grpc.is_default_listen = text.empty();
  if (text == "off") return {};
  const auto address = text.empty() ? Result<net::Endpoint>(net::Endpoint{config.host, messaging_server::kDefaultPort})
                                    : net::parse_listen_endpoint(text);
  if (!address) return std::unexpected(in_context("--grpc-listen", address.error()));
  config.grpc.listen = *address;
  return {};
}

Result<InitialTopic> parse_initial_topic(const std::string& text) {
  const std::size_t colon = text.find(':');
  InitialTopic topic{text.substr(0, colon), colon == std::string::npos ? "" : text.substr(colon + 1)};
  if (!queueing::is_valid_topic(topic.name))
    return fail(Errc::invalid_argument, "topic {:?}: expected 1 to 127 letters, digits, %, |, - or _", topic.name);
  if (colon != std::string::npos && std::ranges::count(queueing::kMessageTypes, topic.type) == 0)
    return fail(Errc::invalid_argument, "type {:?}: expected one of {}", topic.type, fmt::join(queueing::kMessageTypes, ", "));
  return topic;
}

std::string default_data_directory() {
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && *state == '/')
    return std::string(state) + "/gantry/broker";
  const char* home = std::getenv("HOME");
  return std::string(home != nullptr ? home : "/tmp") + "/.local/state/gantry/broker";
}

class Broker::Impl {
 public:
  Impl(boost::asio::io_context& io, Config config)
      : io_(io), config_(std::move(config)), access_(config_), housekeeping_(io, [this] { housekeep(); }) {}

  Result<void> start() {
    if (auto checked = check(config_); !checked) return checked;
    if (config_.data_directory.empty()) config_.data_directory = default_data_directory();
    auto delays = queueing::DelayLevels::parse(config_.delay_levels);
    if (!delays) return std::unexpected(delays.error());
    auto host = advertised_host(config_);
    if (!host) return std::unexpected(host.error());

    // the ports first: a second broker on this machine should hear of the port, not of the lock
    broker_server_ = make_broker_server(config_.port);
    namesrv_server_ =
        std::make_unique<remoting::Server>(io_, server_config(config_.namesrv_host, config_.namesrv_port));
    if (auto started = namesrv_server_->start(); !started)
      return std::unexpected(in_context("name server", started.error()));
    if (auto started = broker_server_->start(); !started) return std::unexpected(in_context("broker", started.error()));
    const std::uint16_t port = config_.advertised_port != 0 ? config_.advertised_port : broker_server_->port();
    address_ = net::to_string(net::Endpoint{*host, port});
    namesrv_address_ = net::to_string(
        net::Endpoint{is_wildcard(config_.namesrv_host) ? *host : config_.namesrv_host, namesrv_server_->port()});

    if (auto opened = open_store(std::move(*delays), store_host(*host, port)); !opened)
      return opened;
    if (auto created = create_initial_topics(); !created) return created;
    serve(*namesrv_server_, false);
    serve(*broker_server_, true);
    auto grpc = start_grpc(*context_, access_);
    if (!grpc) return std::unexpected(grpc.error());
    grpc_ = std::move(*grpc);
    if (auto opened = open_vip_channel(); !opened) return opened;  // Last, so that it takes no other listener's port.
    warn_of_open_ports();
    messages_->start();
    transactions_->start();
    pops_->start();
    housekeep();
    if (config_.changed_users) reload_users();
    return {};
  }

  void stop() {
    if (stopped_) return;
    stopped_ = true;
    housekeeping_.stop();
    users_alarm_.stop();
    if (messages_) messages_->stop();
    if (transactions_) transactions_->stop();
    if (pops_) pops_->stop();
    if (lite_) lite_->stop();
    if (store_) store_->stop();  // first: who waits for the disk is answered, and the servers write that
    if (arrivals_) arrivals_->stop();
    if (grpc_) grpc_->stop();
    if (vip_server_) vip_server_->stop();
    if (broker_server_) broker_server_->stop();
    if (namesrv_server_) namesrv_server_->stop();
  }

  boost::asio::io_context& io_;
  Config config_;
  AccessControl access_;
  std::unique_ptr<remoting::Server> broker_server_;
  std::unique_ptr<remoting::Server> vip_server_;  // Null if it does not listen.
  std::unique_ptr<remoting::Server> namesrv_server_;
  std::unique_ptr<messaging_server::FrontEnd> grpc_;  // null if gRPC is not served
  std::string address_;
  std::string namesrv_address_;

 private:
  Result<void> open_store(queueing::DelayLevels delays, wire::Host host) {
    store::Options options;
    options.directory = config_.data_directory;
    options.flush = config_.flush;
    options.record_bytes_max = config_.message_bytes_max + 64 * 1024;
    options.retention_ms = config_.retention_ms;
    options.retention_bytes = config_.retention_bytes;
    options.file_system = config_.file_system;
    auto store = store::Store::open(io_, std::move(options),
                                    [this](store::Queue& queue) {
      if (queueing::is_lite_queue(queue.topic())) return lite_->on_arrival(queue);
      arrivals_->arrived(queue.topic(), queue.id());
    });
    if (!store) return std::unexpected(store.error());
    store_ = std::move(*store);
    topics_ = std::make_unique<Topics>(*store_, config_);
    groups_ = std::make_unique<Groups>(*store_, config_);
    offsets_ = std::make_unique<Offsets>(*store_);
    arrivals_ = std::make_unique<Arrivals>(io_, config_.held_requests_max);
    messages_ = std::make_unique<Messages>(io_, *store_, *topics_, config_, std::move(delays), host);
    transactions_ = std::make_unique<Transactions>(io_, *store_, *topics_, *messages_, clients_, config_);
    pops_ = std::make_unique<Pops>(io_, *store_, *topics_, *groups_, *offsets_, *messages_);
    pops_->on_available = [this](std::string_view topic, std::int32_t queue_id) {
      arrivals_->arrived(topic, queue_id);
    };
    lite_ = std::make_unique<LiteTopics>(io_, *store_, *topics_, *offsets_, *arrivals_);
    lite_->load();
    request_modes_ = std::make_unique<RequestModes>(*store_);
    topics_->on_removed = [this](std::string_view topic) {
      offsets_->remove_topic(topic);
      pops_->remove([topic](const Pops::Key& key) { return key.topic == topic; });
      lite_->remove_parent(topic);
      arrivals_->expire(topic);
    };
    clients_.notify_allowed = [this](std::string_view group) {
      const auto* config = groups_->find(group);
      return config == nullptr || config->notify_consumer_ids_changed_enable;
    };
    for (const auto& loaded : {topics_->load(), groups_->load(), offsets_->load(), messages_->load(),
                               transactions_->load(), pops_->load(), request_modes_->load(), load_kv_configs()}) {
      if (!loaded) return loaded;
    }
    if (store_->log().lost_messages()) {
      offsets_->forget_lost();
      pops_->forget_lost();
    }
    counters_.started_ms = store_->now_ms();
    context_.emplace(BrokerContext{
        io_, config_, *store_, *topics_, *groups_, *offsets_, clients_, *arrivals_, *messages_, *transactions_, *pops_,
        *lite_, *request_modes_, locks_, counters_, kv_configs_, address_, namesrv_address_, std::random_device{}(),
        [this](std::string_view group, std::string_view topic, std::int32_t queue_id, std::int64_t offset) {
          pops_->reset({std::string(group), std::string(topic), queue_id}, offset);
        }});
    return {};
  }

  Result<void> create_initial_topics() {
    for (const InitialTopic& initial : config_.initial_topics) {
      const Topic* existing = topics_->find(initial.name);
      wire::TopicConfig topic;
      topic.topic_name = initial.name;
      topic.read_queue_nums = topic.write_queue_nums = config_.default_queues;
      if (existing != nullptr) topic = existing->config;
      if (!initial.type.empty()) topic.attributes[queueing::attribute::kMessageType] = initial.type;
      if (auto put = topics_->put(std::move(topic)); !put) return std::unexpected(in_context("--topic", put.error()));
    }
    return {};
  }

  Result<void> load_kv_configs() {
    return read_settings(*store_, setting_keys::kKvPrefix,
                         [this](std::string_view name, std::string_view value) -> Result<void> {
                           const auto kv = setting_keys::parse_kv_key(name);
                           if (!kv) return fail(Errc::corrupt, "not the name of a KV configuration");
                           kv_configs_[std::string(kv->name_space)][std::string(kv->key)] = value;
                           return {};
                         });
  }

  // All ports have the same TLS settings.
  remoting::ServerConfig server_config(const std::string& host, std::uint16_t port) const {
    return {host, port, config_.limits, config_.tls, config_.grpc.tls_required};
  }

  void warn_of_open_ports() const {
    if (access_.enabled() || config_.grpc.tls_required) return;
    const auto warn = [](std::string_view name, const std::string& host, std::uint16_t port) {
      if (is_loopback(host)) return;
      spdlog::warn("broker: the {} port {} is open to other machines without credentials; set --user-file or --tls-ca",
                   name, port);
    };
    warn("name server", config_.namesrv_host, namesrv_server_->port());
    warn("broker", config_.host, broker_server_->port());
    if (vip_server_) warn("VIP", config_.host, vip_server_->port());
    if (grpc_) warn("gRPC", config_.grpc.listen->host, grpc_->address().port);
  }

  std::unique_ptr<remoting::Server> make_broker_server(std::uint16_t port) {
    remoting::ServerConfig server = server_config(config_.host, port);
    server.open = broker_connections_;
    return std::make_unique<remoting::Server>(io_, std::move(server));
  }

  // Apache's brokers listen there too, and rocketmq-dashboard and Java clients before 4.5 use it by default.
  // Below a port that the user chose, that port may be meant for a server that starts later.
  Result<void> open_vip_channel() {
    constexpr std::uint16_t kPortsBelow = 2;
    if (!config_.vip_channel.value_or(config_.port == Config::kDefaultPort)) return {};
    if (config_.port <= kPortsBelow)
      return fail(Errc::invalid_argument, "--vip-channel needs a fixed port above 2 in --listen");
    auto server = make_broker_server(static_cast<std::uint16_t>(config_.port - kPortsBelow));
    serve(*server, true);
    const auto started = server->start();
    if (started) {
      vip_server_ = std::move(server);
    } else if (config_.vip_channel.has_value()) {
      return std::unexpected(in_context("--vip-channel", started.error()));
    } else {
      spdlog::info("broker: no VIP channel, which rocketmq-dashboard uses by default: {}", started.error().message);
    }
    return {};
  }

  void serve(remoting::Server& server, bool is_broker) {
    const auto add = [&](std::span<const Route> routes) {
      for (const auto& route : routes) {
        server.handle(route.code, [this, handle = route.handle](remoting::Request request) {
          handle(*context_, std::move(request));
        });
      }
    };
    add(namesrv_routes());
    server.handle_others([this](remoting::Request request) { handle_not_supported(*context_, std::move(request)); });
    if (access_.enabled())
      server.authorize([this](const wire::Command& request, const remoting::Peer&) { return access_.check(request); });
    if (!is_broker) return;
    add(broker_routes());
    server.on_closed(
        [this](const std::shared_ptr<remoting::Peer>& peer, const remoting::Closing&) { clients_.closed(peer->id()); });
  }

  void reload_users() {
    users_alarm_.ring_after(net::WatchedKeys::kInterval);
    auto users = config_.changed_users();
    if (!users) return;
    config_.users = std::move(*users);
    access_ = AccessControl(config_);
    if (grpc_) grpc_->use_users(grpc_users(config_));
  }

  void housekeep() {
    const std::int64_t now_ms = store_->now_ms();
    clients_.drop_silent(now_ms);
    locks_.forget_expired(now_ms);
    topics_->housekeep(now_ms);
    lite_->housekeep(now_ms);
 counters_.received.sample(now_ms);
 counters_.delivered.sample(now_ms);
    // the second quiet interval after traffic: by then what was flushed in the first is free to be given back
    const auto quiet = [&](std::size_t newer, std::size_t older) {
      return counters_.samples.size() > older &&
             counters_.samples[newer].messages_in == counters_.samples[older].messages_in &&
             counters_.samples[newer].messages_out == counters_.samples[older].messages_out;
    };
    counters_.samples.push_front({now_ms, counters_.messages_in, counters_.messages_out});
    if (counters_.samples.size() > 64) counters_.samples.pop_back();
    if (quiet(0, 1) && counters_.samples.size() > 3 && !(quiet(1, 2) && quiet(2, 3))) store_->rest();
    housekeeping_.ring_after(std::chrono::milliseconds(Counters::kSampleMs));
  }

  std::unique_ptr<store::Store> store_;
  std::unique_ptr<Topics> topics_;
  std::unique_ptr<Groups> groups_;
  std::unique_ptr<Offsets> offsets_;
  Clients clients_;
  std::unique_ptr<Arrivals> arrivals_;
  std::unique_ptr<Messages> messages_;
  std::unique_ptr<Transactions> transactions_;
  std::unique_ptr<Pops> pops_;
  std::unique_ptr<LiteTopics> lite_;
  std::unique_ptr<RequestModes> request_modes_;
  queueing::QueueLocks locks_;
  Counters counters_;
  KvConfigs kv_configs_;
  std::optional<BrokerContext> context_;
  const std::shared_ptr<std::size_t> broker_connections_ = std::make_shared<std::size_t>();  // Of both its ports.
  net::Alarm housekeeping_;
  net::Alarm users_alarm_{io_, [this] { reload_users(); }};
  bool stopped_ = false;
};

Broker::Broker(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Broker::~Broker() { stop(); }

Result<std::unique_ptr<Broker>> Broker::start(boost::asio::io_context& io, Config config) {
  auto impl = std::make_unique<Impl>(io, std::move(config));
  if (auto started = impl->start(); !started) {
    impl->stop();
    return std::unexpected(started.error());
  }
  return std::unique_ptr<Broker>(new Broker(std::move(impl)));
}

std::uint16_t Broker::port() const { return impl_->broker_server_->port(); }
std::uint16_t Broker::namesrv_port() const { return impl_->namesrv_server_->port(); }
const std::string& Broker::address() const { return impl_->address_; }
const std::string& Broker::namesrv_address() const { return impl_->namesrv_address_; }
std::string Broker::grpc_address() const { return impl_->grpc_ ? net::to_string(impl_->grpc_->address()) : ""; }
const std::string& Broker::data_directory() const { return impl_->config_.data_directory; }
void Broker::stop() { impl_->stop(); }

}  // namespace gantry::broker
