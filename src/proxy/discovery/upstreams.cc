#include "proxy/discovery/upstreams.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "net/spawn.h"
#include "rocketmq/route.h"

namespace gantry::proxy {

struct Upstream::Question {
  explicit Question(const boost::asio::any_io_executor& executor)
      : ended(executor, boost::asio::steady_timer::time_point::max()) {}
  std::optional<Result<rocketmq::Route>> answer;
  std::size_t waiting = 0;
  boost::asio::steady_timer ended;  // cancelled when there is an answer
};

boost::asio::awaitable<Result<rocketmq::Route>> Upstream::route(std::string topic, rocketmq::Deadline deadline) {
  namespace asio = boost::asio;
  auto known = cluster->fresh_route(topic);
  const auto asked = questions_.find(topic);
  if (known && asked == questions_.end()) co_return std::move(*known);
  const auto executor = co_await asio::this_coro::executor;
  const auto question = asked != questions_.end() ? asked->second : std::make_shared<Question>(executor);
  ++question->waiting;
  if (asked == questions_.end()) {
    questions_.emplace(topic, question);
    const auto until = brokers.is_silent() ? std::min(std::chrono::steady_clock::now(), deadline) : deadline;
    question->answer = co_await cluster->route(topic, rocketmq::Freshness::cached, until);
    question->ended.cancel();
  } else if (question->answer) {
    co_await asio::post(executor, asio::use_awaitable);  // behind those who waited for it, and go on now
  }
  while (!question->answer) {
    boost::system::error_code cancelled;
    co_await question->ended.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
  }
  if (--question->waiting == 0) questions_.erase(topic);
  co_return *question->answer;
}

const std::string* Upstream::address(const wire::BrokerData& broker, bool reads) const {
  const auto now = brokers.brokers().find(broker.broker_name);
  return BrokerDirectory::address_of(now == brokers.brokers().end() ? broker : now->second, reads);
}

routing::Labels Upstream::labels_of(std::string_view broker) const {
  routing::Labels labels{{"broker", std::string(broker)}};
  const auto found = brokers.brokers().find(broker);
  if (found == brokers.brokers().end()) return labels;
  labels.emplace("cluster", found->second.cluster);
  if (found->second.zone_name) labels.emplace("zone", *found->second.zone_name);
  return labels;
}

std::string no_such_broker(std::string_view name) {
  return fmt::format("broker {} is not known to the name servers, or has no master", name);
}

Result<void> Upstreams::use(const std::vector<NameServers>& clusters) {
  std::vector<UpstreamPtr> next;
  for (const NameServers& wanted : clusters) {
    const auto same = std::ranges::find_if(all_, [&](const UpstreamPtr& upstream) {
      return upstream->name == wanted.cluster && upstream->cluster->config().name_servers == wanted.addresses;
    });
    if (same != all_.end()) {
      next.push_back(*same);
      continue;
    }
    rocketmq::ClusterConfig config;
    config.name_servers = wanted.addresses;
    config.tls = tls_;
    auto cluster = rocketmq::Cluster::create(io_, std::move(config));
    if (!cluster) return std::unexpected(in_context(fmt::format("cluster {}", wanted.cluster), cluster.error()));
    next.push_back(
        std::make_shared<Upstream>(wanted.cluster, std::move(*cluster), [this] { end_found(); }, away_after_));
    const auto former = std::ranges::find(all_, wanted.cluster, &Upstream::name);
    if (former != all_.end()) next.back()->brokers.inherit((*former)->brokers);
  }
  const auto before = std::exchange(all_, std::move(next));
  for (const UpstreamPtr& upstream : all_) {
    if (std::ranges::find(before, upstream) == before.end()) upstream->brokers.start();
  }
  for (const UpstreamPtr& upstream : before) {
    if (std::ranges::find(all_, upstream) != all_.end()) continue;
    upstream->brokers.stop();
    upstream->cluster->stop();
  }
  return {};
}

void Upstreams::use_tls(std::shared_ptr<net::TlsContext> tls) {
  tls_ = std::move(tls);
  for (const UpstreamPtr& upstream : all_) upstream->cluster->use_tls(tls_);
}

void Upstreams::stop() { (void)use({}); }

const Upstream* Upstreams::owner(std::string_view broker) const {
  for (const UpstreamPtr& upstream : all_) {
    if (upstream->brokers.claims(broker)) return has_moved_from(*upstream, broker);
    if (!upstream->brokers.was_asked()) return nullptr;
  }
  return nullptr;
}

// To the cluster whose name servers name it, at the same address; or it stays.
const Upstream* Upstreams::has_moved_from(const Upstream& upstream, std::string_view broker) const {
  if (!upstream.brokers.is_unnamed(broker)) return &upstream;
  const std::string* address = upstream.brokers.address(broker, false);
  const auto to = std::ranges::find_if(all_, [&](const UpstreamPtr& other) {
    const std::string* there = other->brokers.is_unnamed(broker) ? nullptr : other->brokers.address(broker, false);
    return there != nullptr && address != nullptr && *there == *address;
  });
  return to == all_.end() ? &upstream : to->get();
}

const std::string* Upstreams::address(std::string_view broker, bool reads) const {
  const Upstream* upstream = owner(broker);
  return upstream != nullptr ? upstream->brokers.address(broker, reads) : nullptr;
}

const std::string* Upstreams::master(std::string_view broker) const {
  const Upstream* upstream = owner(broker);
  if (upstream == nullptr) return nullptr;
  const auto found = upstream->brokers.brokers().find(broker);
  return found == upstream->brokers.brokers().end() ? nullptr : rocketmq::master_of(found->second);
}

std::vector<std::string> Upstreams::masters() const {
  std::vector<std::string> all;
  for (const UpstreamPtr& upstream : all_) std::ranges::copy(upstream->brokers.masters(), std::back_inserter(all));
  return all;
}

std::optional<std::set<std::string_view>> Upstreams::all_addresses() const {
  std::set<std::string_view> all;
  for (const UpstreamPtr& upstream : all_) {
    if (!upstream->brokers.answered()) return std::nullopt;
    for (const auto& [name, broker] : upstream->brokers.brokers()) {
      for (const auto& [id, address] : broker.broker_addrs) all.insert(address);
    }
  }
  return all;
}

bool Upstreams::miss_some() const {
  return std::ranges::any_of(all_, [](const UpstreamPtr& upstream) { return upstream->brokers.misses_some(); });
}

bool Upstreams::all_asked() const {
  return std::ranges::all_of(all_, [](const UpstreamPtr& upstream) { return upstream->brokers.was_asked(); });
}

Upstreams::Location Upstreams::at(std::string_view address) const {
  for (const UpstreamPtr& upstream : all_) {
    for (const auto& [name, broker] : upstream->brokers.brokers()) {
      if (std::ranges::any_of(broker.broker_addrs, [&](const auto& one) { return one.second == address; }))
        return {upstream->name, name};
    }
  }
  return {};
}

void Upstreams::refresh(BrokerDirectory::Done done) {
  // how many have not answered: the clusters, and this call
  const auto missing =
      std::make_shared<std::pair<std::size_t, BrokerDirectory::Done>>(all_.size() + 1, std::move(done));
  const auto answered = [missing] {
    if (--missing->first == 0) missing->second();
  };
  const auto all = all_;
  for (const UpstreamPtr& upstream : all) upstream->brokers.refresh(answered);
  answered();
}

void Upstreams::look_for(std::string broker, bool reads, BrokerDirectory::Done done) {
  const auto place =
      searches_.insert(searches_.end(), std::make_shared<Search>(Search{std::move(broker), reads, std::move(done)}));
  refresh([this, place, search = *place] {
    if (!search->done) return;  // `place` is none any more
    searches_.erase(place);
    std::exchange(search->done, nullptr)();
  });
}

void Upstreams::end_found() {
  Searches found;
  for (auto each = searches_.begin(); each != searches_.end();) {
    const auto search = each++;
    if (address((*search)->broker, (*search)->reads) != nullptr) found.splice(found.end(), searches_, search);
  }
  for (const auto& search : found) std::exchange(search->done, nullptr)();
}

}  // namespace gantry::proxy
