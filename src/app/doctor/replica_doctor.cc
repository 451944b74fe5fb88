#include "doctor/replica_doctor.h"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>

#include "controller/elections/alerts.h"
#include "controller/elections/broker_requests.h"
#include "controller/elections/replica_survey.h"
#include "controller/elections/stall_watch.h"
#include "controller/metadata/log_progress.h"
#include "controller/metadata/queue_comparison.h"

namespace gantry::doctor {

namespace {

namespace asio = boost::asio;

struct SlaveDifference {
  std::set<controller::MetadataKey> missing;
  std::set<controller::MetadataKey> surplus_topics{};
  controller::QueueComparison queues{};

  bool empty() const { return missing.empty() && surplus_topics.empty() && queues.differing.empty(); }

  void keep_only_those_in(const SlaveDifference& other) {
    std::erase_if(missing, [&](const auto& key) { return !other.missing.contains(key); });
    std::erase_if(surplus_topics, [&](const auto& key) { return !other.surplus_topics.contains(key); });
    std::erase_if(queues.differing, [&](const auto& key) { return !other.queues.differing.contains(key); });
  }
};
using DifferenceBySlave = std::map<std::string, Result<SlaveDifference>>;

// Lets a coroutine wait for one of the controller's readers, which report to a callback.
template <typename T>
class AwaitedReading {
 public:
  explicit AwaitedReading(asio::io_context& io) : state_(std::make_shared<State>(io)) {}

  std::function<void(const Result<T>&)> callback() const {
    return [state = state_](const Result<T>& result) {
      state->result = result;
      state->arrived.expires_after(std::chrono::seconds(0));
    };
  }

  asio::awaitable<Result<T>> result() const {
    boost::system::error_code woken;
    co_await state_->arrived.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    co_return state_->result;
  }

 private:
  struct State {
    explicit State(asio::io_context& io) : arrived(io, std::chrono::hours(1)) {}
    asio::steady_timer arrived;
    Result<T> result = fail(Errc::timeout, "the reading did not finish");
  };
  std::shared_ptr<State> state_;
};

controller::BrokerCall broker_call_of(rocketmq::Cluster& cluster) {
  return [&cluster](const std::string& address, wire::Command request, std::int64_t timeout_ms,
                    controller::BrokerResponse done) {
    cluster.remoting().call(address, std::move(request), std::chrono::milliseconds(timeout_ms), std::move(done));
  };
}

asio::awaitable<Result<controller::MetadataPtr>> read_definitions(rocketmq::Cluster& cluster, std::string address) {
  const AwaitedReading<controller::MetadataPtr> reading(cluster.io());
  controller::read_metadata(broker_call_of(cluster), address, controller::kDefinitionRequests, reading.callback());
  auto metadata = co_await reading.result();
  if (metadata && !(*metadata)->unknown.empty())
    co_return fail(Errc::corrupt, "{}: {}", address, (*metadata)->unknown.begin()->second);
  co_return metadata;
}

asio::awaitable<DifferenceBySlave> compare_replicas(rocketmq::Cluster& cluster, const std::string& set,
                                                    const Replicas& replicas) {
  DifferenceBySlave differences;
  const controller::SystemTopics system{.cluster_name = {}, .broker_name = set};
  const auto master = co_await read_definitions(cluster, replicas.master);
  for (const std::string& address : replicas.slaves) {
    const auto slave = co_await read_definitions(cluster, address);
    if (!master || !slave) {
      differences.emplace(address, std::unexpected(master ? slave.error() : master.error()));
      continue;
    }
    SlaveDifference difference{controller::missing_definitions(**master, **slave)};
    for (const controller::MetadataGap& gap : controller::metadata_surplus(**master, **slave, system)) {
      if (!gap.writable) difference.surplus_topics.insert(gap.key);
    }
    const AwaitedReading<controller::QueueComparison> reading(cluster.io());
    controller::compare_queues(broker_call_of(cluster), replicas.master, address,
                               controller::application_topics(**master, system), reading.callback());
    const auto queues = co_await reading.result();
    difference.queues = queues ? *queues : controller::QueueComparison{{}, queues.error().message};
    differences.emplace(address, std::move(difference));
  }
  co_return differences;
}

void advise_on_replicas(const std::string& set, const DifferenceBySlave& differences, Findings& findings) {
  const std::string check = fmt::format("set {} replicas", set);
  const std::size_t findings_before = findings.list().size();
  for (const auto& [slave, difference] : differences) {
    if (const std::string& why = difference ? difference->queues.unknown : difference.error().message; !why.empty())
      findings.add(Findings::State::warning, check,
                   fmt::format("whether {} matches its master is unknown: {}", slave, why));
    if (!difference) continue;
    if (const auto& keys = difference->missing; !keys.empty()) {
      const controller::Alert alert = controller::metadata_missing_alert(set, slave, controller::describe_keys(keys));
      findings.add(Findings::State::failed, check, alert.message, alert.advice);
    }
    if (const auto& keys = difference->surplus_topics; !keys.empty()) {
      findings.add(Findings::State::failed, check,
                   fmt::format("the slave {} has {} that its master lacks", slave, controller::describe_keys(keys)),
                   std::string(controller::kSurplusTopicRemedy));
    }
    if (const auto& keys = difference->queues.differing; !keys.empty()) {
      findings.add(
          Findings::State::failed, check,
          fmt::format(
              "the slave {} holds deleted messages in {}, and as the master would serve them in place of the new ones",
              slave, controller::describe_keys(keys)),
          std::string(controller::kStaleTopicRemedy));
    }
    if (const auto offset = difference->queues.other_messages_at) {
      const controller::Alert alert = controller::other_messages_alert(set, slave, *offset);
      findings.add(Findings::State::failed, check, alert.message, alert.advice);
    }
    if (const auto keys = difference->queues.short_topics(); !keys.empty()) {
      findings.add(Findings::State::failed, check,
                   fmt::format("queues of {} end too early on the slave {}, so consumers would skip new messages there",
                               controller::describe_keys(keys), slave),
                   std::string(controller::kShortQueueRemedy));
    }
    if (const auto& keys = difference->queues.renumbered; !keys.empty()) {
      const controller::Alert alert = controller::queue_mismatch_alert(set, slave, controller::describe_keys(keys),
                                                                       "later", controller::kRenumberedQueueRemedy);
      findings.add(Findings::State::failed, check, alert.message, alert.advice);
    }
    if (const auto& keys = difference->queues.unread; !keys.empty()) {
      findings.add(Findings::State::warning, check,
                   fmt::format("the slave {} lacks old messages of {} that a group has not read", slave,
                               controller::describe_keys(keys)),
                   "let the groups catch up before it becomes the master");
    }
  }
  if (findings.list().size() == findings_before)
    findings.add(Findings::State::ok, check, "every slave has its master's topics, groups and queues");
}

asio::awaitable<Result<wire::Command>> read_broker(rocketmq::Cluster& cluster, std::string address, std::int32_t code) {
  wire::Command request = wire::make_request(code);
  co_return co_await cluster.remoting().call(address, std::move(request),
                                             std::chrono::milliseconds(controller::kMetadataTimeoutMs));
}

// Ends as soon as the master has confirmed anything, or has nothing to confirm.
asio::awaitable<void> check_confirm_offset(rocketmq::Cluster& cluster, std::string set, std::string master,
                                           Findings& findings) {
  constexpr std::chrono::milliseconds kPoll{100};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(controller::StallWatch::kStallMs);
  asio::steady_timer timer(cluster.io());
  std::optional<std::int64_t> confirmed;
  while (!confirmed || std::chrono::steady_clock::now() < deadline) {
    const auto status = co_await read_broker(cluster, master, wire::request_code::kGetBrokerHaStatus);
    const auto log = controller::log_progress_of(status);
    if (!log || log->confirmed >= log->end || log->confirmed != confirmed.value_or(log->confirmed)) co_return;
    confirmed = log->confirmed;
    timer.expires_after(kPoll);
    co_await timer.async_wait(asio::use_awaitable);
  }
  const auto config = co_await read_broker(cluster, master, wire::request_code::kGetBrokerConfig);
  if (const auto settings = controller::settings_in(config); settings && !settings->all_ack) co_return;
  const controller::Alert alert = controller::stall_alert(set, *confirmed, {});
  findings.add(Findings::State::failed, fmt::format("set {} replication", set), alert.message, alert.advice);
}

}  // namespace

asio::awaitable<void> check_replicas(std::shared_ptr<rocketmq::Cluster> cluster, std::map<std::string, Replicas> sets,
                                     Findings& findings) {
  std::map<std::string, DifferenceBySlave> suspects;
  for (const auto& set : sets) {
    if (set.second.master.empty()) continue;
    co_await check_confirm_offset(*cluster, set.first, set.second.master, findings);
    if (set.second.slaves.empty()) continue;
    DifferenceBySlave differences = co_await compare_replicas(*cluster, set.first, set.second);
    if (std::ranges::any_of(differences, [](const auto& slave) { return slave.second && !slave.second->empty(); })) {
      suspects[set.first] = std::move(differences);
    } else {
      advise_on_replicas(set.first, differences, findings);
    }
  }
  if (suspects.empty()) co_return;
  asio::steady_timer timer(co_await asio::this_coro::executor);
  timer.expires_after(std::chrono::milliseconds(controller::ReplicaSurvey::kPassPauseMs));
  co_await timer.async_wait(asio::use_awaitable);
  for (const auto& suspect : suspects) {
    DifferenceBySlave differences = co_await compare_replicas(*cluster, suspect.first, sets.at(suspect.first));
    for (auto& [slave, difference] : differences) {
      const auto& before = suspect.second.at(slave);
      if (difference && before) difference->keep_only_those_in(*before);
    }
    advise_on_replicas(suspect.first, differences, findings);
  }
}

}  // namespace gantry::doctor
