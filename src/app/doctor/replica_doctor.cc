#include "doctor/replica_doctor.h"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>

#include "controller/elections/alerts.h"
#include "controller/elections/replica_survey.h"

namespace gantry::doctor {

namespace {

namespace asio = boost::asio;

using MissingBySlave = std::map<std::string, Result<std::set<controller::MetadataKey>>>;

asio::awaitable<Result<controller::BrokerMetadata>> read_definitions(rocketmq::Cluster& cluster, std::string address) {
  controller::BrokerMetadata metadata;
  for (const std::int32_t code : controller::kDefinitionRequests) {
    const auto response = co_await cluster.call_ok(address, wire::make_request(code));
    if (!response) co_return std::unexpected(response.error());
    controller::add_metadata(metadata, code, *response);
  }
  if (!metadata.unknown.empty()) co_return fail(Errc::corrupt, "{}: {}", address, metadata.unknown.begin()->second);
  co_return metadata;
}

asio::awaitable<MissingBySlave> compare_replicas(rocketmq::Cluster& cluster, const Replicas& replicas) {
  MissingBySlave missing;
  const auto master = co_await read_definitions(cluster, replicas.master);
  for (const std::string& address : replicas.slaves) {
    const auto slave = co_await read_definitions(cluster, address);
    if (master && slave) {
      missing.emplace(address, controller::missing_definitions(*master, *slave));
    } else {
      missing.emplace(address, std::unexpected(master ? slave.error() : master.error()));
    }
  }
  co_return missing;
}

void advise_on_replicas(const std::string& set, const MissingBySlave& missing, Findings& findings) {
  const std::string check = fmt::format("set {} replicas", set);
  bool complete = true;
  for (const auto& [slave, keys] : missing) {
    complete = complete && keys && keys->empty();
    if (!keys) {
      findings.add(
          Findings::State::warning, check,
          fmt::format("whether {} has its master's topics and groups is unknown: {}", slave, keys.error().message));
    } else if (!keys->empty()) {
      const controller::Alert alert = controller::metadata_missing_alert(set, slave, controller::describe_keys(*keys));
      findings.add(Findings::State::failed, check, alert.message, alert.advice);
    }
  }
  if (complete) findings.add(Findings::State::ok, check, "every slave has its master's topics and groups");
}

}  // namespace

asio::awaitable<void> check_replicas(std::shared_ptr<rocketmq::Cluster> cluster, std::map<std::string, Replicas> sets,
                                     Findings& findings) {
  std::map<std::string, MissingBySlave> suspects;
  for (const auto& set : sets) {
    if (set.second.master.empty() || set.second.slaves.empty()) continue;
    MissingBySlave missing = co_await compare_replicas(*cluster, set.second);
    if (std::ranges::any_of(missing, [](const auto& slave) { return slave.second && !slave.second->empty(); })) {
      suspects[set.first] = std::move(missing);
    } else {
      advise_on_replicas(set.first, missing, findings);
    }
  }
  if (suspects.empty()) co_return;
  asio::steady_timer timer(co_await asio::this_coro::executor);
  timer.expires_after(std::chrono::milliseconds(controller::ReplicaSurvey::kPassPauseMs));
  co_await timer.async_wait(asio::use_awaitable);
  for (const auto& suspect : suspects) {
    MissingBySlave missing = co_await compare_replicas(*cluster, sets.at(suspect.first));
    for (auto& [slave, keys] : missing) {
      const auto& before = suspect.second.at(slave);
      if (keys && before) std::erase_if(*keys, [&](const auto& key) { return !before->contains(key); });
    }
    advise_on_replicas(suspect.first, missing, findings);
  }
}

}  // namespace gantry::doctor
