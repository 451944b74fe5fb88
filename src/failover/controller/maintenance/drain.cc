#include "controller/maintenance/drain.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <tuple>

#include "base/shell_word.h"
#include "base/words.h"
#include "net/endpoint.h"

namespace gantry::controller {

namespace asio = boost::asio;
namespace json = boost::json;

namespace {

std::string host_of_broker(const std::string& address) {
  const auto endpoint = net::parse_endpoint(address);
  return endpoint ? endpoint->host : address;
}

// Switches one set at a time. A set that is not ready is tried again after the others, until its timeout.
class MasterDrain {
 public:
  MasterDrain(const DrainRequest& request, DrainEnvironment& environment)
      : request_(request), environment_(environment) {}

  asio::awaitable<Result<void>> run(const std::vector<SetStatus>& sets) {
    if (auto found = find_sets(sets); !found) co_return found;
    if (request_.cancel) {
      const auto released = co_await send_claim(true);
      if (!released) co_return std::unexpected(released.error());
      co_return Result<void>();
    }
    Result<void> result = co_await drain_sets();
    json::array rows;
    std::size_t left = 0;
    for (const Task& task : tasks_) {
      if (task.row) rows.push_back(*task.row);
      if (task.row || !result) continue;
      environment_.show(fmt::format("{} is not ready to lose the broker: {}", task.set, task.problem));
      ++left;
    }
    environment_.show_drained(rows);
    if (left > 0) {
      result = fail(Errc::timeout, "do not stop the broker: {} of {} could not be drained", left,
                    plural(std::ssize(tasks_), "replica set"));
    }
    if (result) result = co_await claim();  // The time to stop the broker starts now.
    if (!result && claimed_) co_await send_claim(true);
    co_return result;
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct Task {
    std::string set;
    std::optional<Clock::time_point> deadline{};  // Counted from the first attempt.
    std::optional<json::object> row{};
    bool given_up = false;
    bool changed = false;
    bool settling = false;  // Its master has just changed, so no other set is touched.
    std::size_t refusals = 0;
    Clock::time_point next_switch{};
    std::string problem{};
    std::string printed{};
  };

  bool leaves(const ReplicaStatus& replica) const {
    return request_.host.empty() ? replica.address == request_.broker
                                 : host_of_broker(replica.address) == request_.host;
  }

  Result<void> find_sets(const std::vector<SetStatus>& sets) {
    for (const SetStatus& set : sets) {
      if (set.master()) ++masters_on_[host_of_broker(set.master()->address)];
      for (const ReplicaStatus& replica : set.replicas) {
        if (!leaves(replica)) continue;
        if (!replica.learner) leaving_.push_back(json::object{{"set", set.name}, {"broker_id", replica.id}});
        if (tasks_.empty() || tasks_.back().set != set.name) tasks_.push_back({set.name});
      }
    }
    if (!tasks_.empty()) return {};
    return fail(Errc::not_found, "no broker is registered at {}{}; gantry controller sets -o json shows the addresses",
                request_.broker, request_.host);
  }

  // Returns the conflict, or null.
  asio::awaitable<Result<json::value>> send_claim(bool release) {
    std::string body = json::serialize(json::object{{"brokers", leaving_}, {"release", release}});
    auto response = co_await environment_.claim(std::move(body));
    if (!response) co_return response;
    co_return response->at("conflict");
  }

  // Waits while another drain counts on these brokers.
  asio::awaitable<Result<void>> claim() {
    const auto deadline = environment_.now() + request_.timeout;
    bool printed = false;
    while (true) {
      const auto conflict = co_await send_claim(false);
      if (conflict && conflict->is_null()) break;
      if (!conflict &&
          !may_pass(conflict.error())) {  // Without credentials it can still confirm that nothing is to do.
        if (!claimed_) environment_.show("warning: whether another drain runs is unknown: " + conflict.error().message);
        break;
      }
      if (!conflict && environment_.now() >= deadline) co_return std::unexpected(conflict.error());
      if (conflict) {
        const std::string other(conflict->at("address").as_string());
        const std::string why = fmt::format("another drain has claimed {} of {}, which has not stopped yet", other,
                                            std::string_view(conflict->at("set").as_string()));
        if (environment_.now() >= deadline) {
          co_return fail(
              Errc::unavailable,
              "{}; restart that broker first, wait {} s, or run gantry controller drain --cancel --broker {}", why,
              (conflict->at("left_ms").to_number<std::int64_t>() / 1'000) + 1, as_shell_word(other));
        }
        if (!std::exchange(printed, true)) environment_.show("waiting: " + why);
      }
      co_await environment_.sleep(kMasterPoll);
    }
    claimed_ = environment_.now();
    co_return Result<void>();
  }

  static bool may_pass(const Error& error) {
    return error.code != Errc::permission_denied && error.code != Errc::unauthenticated;
  }

  // Fails only if no set can be drained any more.
  asio::awaitable<Result<void>> drain_sets() {
    constexpr std::chrono::seconds kClaimRenewal{5};
    std::size_t finished = 0;
    for (std::size_t next = 0; finished < tasks_.size();) {
      Task& task = tasks_[next];
      if (!task.row && !task.given_up) {
        Result<void> result;
        if (!claimed_ || environment_.now() - *claimed_ > kClaimRenewal) result = co_await claim();
        if (!task.deadline) task.deadline = environment_.now() + request_.timeout;
        if (result) result = co_await advance(task);
        if (!result) co_return result;
        task.given_up = task.given_up || (!task.row && environment_.now() >= *task.deadline);
        finished += task.row || task.given_up ? 1 : 0;
      }
      const bool stays = task.settling && !task.row && !task.given_up;
      if (!stays) next = (next + 1) % tasks_.size();
      if ((stays || next == 0) && finished < tasks_.size()) co_await environment_.sleep(kMasterPoll);
    }
    co_return Result<void>();
  }

  // The in-sync brokers that stay, best successor first: by brokerElectionPriority, then by the masters on their hosts.
  std::vector<ReplicaStatus> successors(const SetStatus& set) {
    std::vector<ReplicaStatus> staying = set.replicas;
    std::erase_if(staying, [this](const auto& one) { return leaves(one) || !one.alive || !one.in_sync; });
    std::ranges::sort(staying, {}, [this](const ReplicaStatus& one) {
      return std::tuple(one.priority, masters_on_[host_of_broker(one.address)], one.id);
    });
    return staying;
  }

  // A learner is never in sync. Nor is the former ID of a broker that came back with an empty store.
  std::size_t possible_successors(const SetStatus& set) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        set.replicas, [&](const ReplicaStatus& one) { return !leaves(one) && !one.learner && !set.superseded(one); }));
  }

  std::string shortage(const SetStatus& set, std::size_t needed) const {
    std::string text =
        fmt::format("{} other brokers must be in sync (--min-in-sync), but {}", needed, what_is_stuck(set));
    const auto dead = std::ranges::find_if(
        set.replicas, [&](const auto& one) { return !leaves(one) && !one.alive && !set.superseded(one); });
    if (dead == set.replicas.end()) return text;
    return fmt::format("{}; if broker {} will not return, remove it: {}", text, dead->id,
                       removal_command(set, dead->id, request_.controller_address));
  }

  void show(Task& task, const std::string& progress) {
    if (std::exchange(task.printed, progress) != progress) environment_.show(fmt::format("{}: {}", task.set, progress));
  }

  // The task has its row when the master is elsewhere and enough other brokers are in sync.
  asio::awaitable<Result<void>> advance(Task& task) {
    const auto set = co_await environment_.read_set(task.set);
    task.problem = set ? what_is_stuck(*set) : set.error().message;
    if (!set) co_return Result<void>();
    const std::size_t needed = std::min(request_.min_in_sync, possible_successors(*set));
    const std::vector<ReplicaStatus> staying = successors(*set);
    const ReplicaStatus* master = set->master();
    if (needed == 0) {
      task.problem = "it has no other broker that could be its master";
      task.given_up = true;
    } else if (task.changed && !set->not_restored.empty()) {
      task.problem = "its new master " + set->not_restored;
      task.given_up = true;
    } else if (staying.size() < needed) {
      task.problem = shortage(*set, needed);
      // The master of the previous switch can be blocked for as long as the default timeout. The leader reports that for
      // at most two minutes.
      if (std::ranges::any_of(set->replicas, [this](const auto& one) { return one.blocked && !leaves(one); }))
        task.deadline = environment_.now() + request_.timeout;
      if (!task.changed) show(task, "waiting: " + task.problem);
    } else if (master && leaves(*master)) {
      co_return co_await move_master(task, staying);
    } else if (master && master->alive && set->masters_notified()) {
      task.row = {
          {"set", task.set}, {"changed", task.changed}, {"master_id", master->id}, {"master_address", master->address}};
      if (!task.printed.empty()) show(task, fmt::format("ready, with broker {} as the master", master->id));
    }
    co_return Result<void>();
  }

  asio::awaitable<Result<void>> move_master(Task& task, std::vector<ReplicaStatus> staying) {
    constexpr std::chrono::seconds kRefusalPause{5};  // A switch that is given up can interrupt sends.
    if (environment_.now() < task.next_switch) {
      task.problem = task.printed;
      co_return Result<void>();
    }
    const ReplicaStatus& successor = staying[task.refusals % staying.size()];
    // A broker that has been refused is no alternative, or one that lacks idle queues could never be chosen.
    std::vector<std::int64_t> alternatives;
    for (std::size_t next = task.refusals + 1; next < staying.size(); ++next) alternatives.push_back(staying[next].id);
    show(task, fmt::format("switching to broker {} at {}", successor.id, successor.address));
    const auto elected = co_await environment_.switch_master(task.set, successor.id, std::move(alternatives));
    if (!elected && !may_pass(elected.error())) co_return std::unexpected(elected.error());
    task.changed = task.changed || elected || elected.error().code == Errc::timeout;
    task.settling = elected.has_value();
    if (elected) {
      ++masters_on_[host_of_broker(successor.address)];
      task.deadline = environment_.now() + request_.timeout;
      task.problem = "its new master has only just been elected";
    } else if (elected.error().code == Errc::cancelled) {
      task.problem = elected.error().message;
      task.given_up = true;
    } else {
      ++task.refusals;
      task.next_switch = environment_.now() + (elected.error().code == Errc::unavailable ? kMasterPoll : kRefusalPause);
      task.problem = elected.error().message;
      show(task, task.problem);
    }
    co_return Result<void>();
  }

  const DrainRequest& request_;
  DrainEnvironment& environment_;
  std::vector<Task> tasks_;
  json::array leaving_;  // The brokers to claim.
  std::optional<Clock::time_point> claimed_;
  std::map<std::string, std::size_t> masters_on_;  // By host.
};

}  // namespace

asio::awaitable<Result<void>> drain_masters(DrainRequest request, std::vector<SetStatus> sets,
                                            DrainEnvironment& environment) {
  MasterDrain drain(request, environment);
  co_return co_await drain.run(sets);
}

}  // namespace gantry::controller
