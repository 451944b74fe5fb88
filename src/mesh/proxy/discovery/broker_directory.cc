#include "proxy/discovery/broker_directory.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "proxy/discovery/discovery.h"
#include "rocketmq/gather.h"
#include "rocketmq/identity.h"
#include "rocketmq/new_masters.h"
#include "rocketmq/probe.h"
#include "rocketmq/route.h"
#include "wire/body.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;

namespace {

constexpr std::string_view kMarkField = "gantryAskedBy";  // name servers take no notice of fields that they do not know

}  // namespace

BrokerDirectory::BrokerDirectory(std::shared_ptr<rocketmq::Cluster> cluster, std::function<void()> on_answer,
                                 std::chrono::milliseconds away_after)
    : cluster_(std::move(cluster)),
      on_answer_(std::move(on_answer)),
      alarm_(cluster_->io(),
             [this] {
               alarm_.ring_after(kEvery);  // also when it was asked just now and is not asked again
               refresh([] {});
             }),
      away_after_(away_after),
      mark_(rocketmq::next_message_id()) {}

std::vector<std::string> BrokerDirectory::missed_names() const {
  std::vector<std::string> names;
  for (const auto& [name, missed] : missed_) names.push_back(name);
  return names;
}

void BrokerDirectory::start() {
  refresh([] {});
}

void BrokerDirectory::stop() {
  scope_.cancel();
  alarm_.stop();
  tell();
}

void BrokerDirectory::refresh(Done done) {
  if (scope_.is_cancelled() || (!asking_ && std::chrono::steady_clock::now() - asked_at_ < kNotBefore)) return done();
  waiting_.push_back(std::move(done));
  if (!std::exchange(asking_, true))
    scope_.spawn("the look-up of brokers", [self = shared_from_this()] { return self->ask(); });
}

asio::awaitable<void> BrokerDirectory::ask() {
  auto question = wire::make_request(wire::request_code::kGetBrokerClusterInfo);
  question.fields.add(kMarkField, mark_);
  auto answer =
      co_await cluster_->ask_name_server(std::move(question), std::chrono::steady_clock::now() + kDiscoveryTimeout);
  if (scope_.is_cancelled()) co_return;
  const bool is_news = answered_ || !was_asked_;  // that they are silent
  leads_back_ = std::exchange(came_back_, false);
  if (answer && answer->code == wire::response_code::kSuccess) {
    auto info = wire::decode_body<wire::ClusterInfo>(answer->body);
    if (info) {
      Brokers named(std::make_move_iterator(info->broker_addr_table.begin()),
                    std::make_move_iterator(info->broker_addr_table.end()));
      Brokers missing = masters_missing_in(named);
      std::vector<asio::awaitable<Result<wire::Command>>> questions;
      for (const auto& [name, broker] : missing)
        questions.push_back(cluster_->call(*rocketmq::master_of(broker), rocketmq::probe(),
                                           missed_.contains(name) ? kMissedPatience : kBrokerPatience));
      const auto answers = co_await rocketmq::gather(cluster_->io(), std::move(questions));
      if (scope_.is_cancelled()) co_return;
      auto its = answers.begin();
      std::erase_if(missing, [&](const auto&) { return !*its++; });
      take(std::move(named), std::move(missing));
      co_return end_round(true);
    }
    spdlog::warn("proxy: the name servers' response cannot be decoded: {}", info.error().message);
  } else if (is_news) {
    spdlog::warn("proxy: {}; asked again every second",
                 answer ? fmt::format("the name server answers with code {}: {}", answer->code, answer->remark)
                        : answer.error().message);
  }
  end_round(false);  // what they said last stays when they say nothing: the brokers are mostly still there
}

void BrokerDirectory::seek_masters() {
  if (scope_.is_cancelled() || !answered_ || inherited_ || std::exchange(is_seeking_, true)) return;
  scope_.spawn("the lookup of new masters", [self = shared_from_this()] { return self->look_up_masters(); });
}

asio::awaitable<void> BrokerDirectory::look_up_masters() {
  auto request = wire::make_request(wire::request_code::kGetBrokerClusterInfo);
  const auto response =
      co_await cluster_->ask_name_server(std::move(request), std::chrono::steady_clock::now() + kDiscoveryTimeout);
  is_seeking_ = false;
  if (scope_.is_cancelled() || !response || response->code != wire::response_code::kSuccess) co_return;
  const auto info = wire::decode_body<wire::ClusterInfo>(response->body);
  if (!info) co_return;
  without_master_.clear();
  for (const auto& [name, broker] : info->broker_addr_table) {
    if (rocketmq::master_of(broker) == nullptr) without_master_.insert(name);
  }
  if (!rocketmq::adopt_new_masters(brokers_, info->broker_addr_table)) co_return;
  ++version_;
  on_answer_();
}

BrokerDirectory::Brokers BrokerDirectory::masters_missing_in(const Brokers& named) {
  const rocketmq::BrokerListing listing(named);
  if (!named.empty() && std::exchange(inherited_, false)) {
    const bool are_the_same = std::ranges::any_of(brokers_, [&](const auto& known) {
      const std::string* master = rocketmq::master_of(known.second);
      return master != nullptr && listing.has_address(*master);
    });
    if (!are_the_same) {
      for (const auto& [name, broker] : brokers_) {
        if (named.contains(name))
          spdlog::error(
              "proxy: name server {} lists a different broker {} than before. Running consumers keep their old "
              "offsets and may miss messages; restart them, and reset their offsets",
              cluster_->config().name_servers, name);
      }
      brokers_.clear();
    }
  }
  Brokers missing;
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [name, broker] : brokers_) {
    if (!unnamed_.has_expired(name, now) && listing.has_dropped_master(name, broker)) missing.emplace(name, broker);
  }
  for (const auto& [name, missed] : missed_) {
    const bool may_return = missed.restarts && now - missed.since <= rocketmq::UnlistedMasters::kKeptFor;
    if (may_return && listing.has_dropped_master(name, *missed.restarts)) missing.emplace(name, *missed.restarts);
  }
  return missing;
}

void BrokerDirectory::inherit(const BrokerDirectory& former) {
  brokers_ = former.brokers_;
  inherited_ = true;
}

void BrokerDirectory::end_round(bool answered) {
  asking_ = false;
  asked_at_ = std::chrono::steady_clock::now();
  if (answered && !answered_ && was_asked_)
    spdlog::info("proxy: name server {} answers", cluster_->config().name_servers);
  was_asked_ = true;
  if (answered) heard_at_ = asked_at_;
  answered_ = answered;
  alarm_.ring_after(answered_ ? kEvery : kAgain);
  on_answer_();
  tell();
}

void BrokerDirectory::take(Brokers brokers, Brokers unnamed) {
  const auto now = std::chrono::steady_clock::now();
  if (!unnamed.empty() && unnamed_.empty())
    spdlog::warn(
        "proxy: the name servers no longer list {} of the brokers that still respond, as happens after a restart; "
        "they stay in use",
        unnamed.size());
  for (const auto& [name, broker] : brokers_) {
    if (!brokers.contains(name) && !unnamed.contains(name))
      missed_.try_emplace(name, now, unnamed_.has_expired(name, now) ? std::nullopt : std::optional(broker));
  }
  unnamed_.keep_only(std::views::keys(unnamed), now);
  for (auto& [name, broker] : unnamed) brokers.insert_or_assign(name, std::move(broker));
  std::erase_if(missed_, [&](const auto& missed) {
    return brokers.contains(missed.first) || now - missed.second.since > kMissedFor;
  });
  const auto same = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.broker_addrs == other.second.broker_addrs;
  };
  if (!std::ranges::equal(brokers_, brokers, same)) ++version_;
  brokers_ = std::move(brokers);
  without_master_.clear();
}

bool BrokerDirectory::comes_back(const wire::Command& request) {
  if (request.fields.get(kMarkField) != mark_) return false;
  came_back_ = leads_back_ = true;
  return true;
}

void BrokerDirectory::tell() {
  for (Done& done : std::exchange(waiting_, {})) done();
}

}  // namespace gantry::proxy
