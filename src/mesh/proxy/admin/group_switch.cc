#include "proxy/admin/group_switch.h"

#include <spdlog/spdlog.h>

#include <set>
#include <sstream>

#include "base/parse_number.h"
#include "net/clock.h"
#include "pull_via_pop/conversion_check.h"
#include "pull_via_pop/switch_status.h"
#include "queueing/client_id.h"
#include "queueing/member_id.h"
#include "queueing/mode_record.h"
#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "rocketmq/identity.h"
#include "rocketmq/ordered_ceiling.h"
#include "wire/broker_config.h"
#include "wire/codes.h"
#include "wire/headers/group.h"
#include "wire/headers/offset.h"
#include "wire/pop_receipt.h"

namespace gantry::proxy {
namespace {

// Writes each phase to the brokers, and waits until the proxy of every consumer has settled in it.
class GroupSwitch {
 public:
  template <class T>
  using Async = boost::asio::awaitable<Result<T>>;

  GroupSwitch(const SwitchRequest& options, std::shared_ptr<rocketmq::Cluster> cluster)
      : options_(options), cluster_(std::move(cluster)), admin_(cluster_) {}

  // Returns the number of consumers.
  Async<std::size_t> run() {
    if (auto found = co_await find_masters(); !found) co_return std::unexpected(found.error());
    if (auto idle = co_await await_other_switch(); !idle) co_return std::unexpected(idle.error());
    auto members = co_await survey();
    if (!members) co_return std::unexpected(members.error());
    const GroupMode target = options_.to == "pop" ? GroupMode::pop : GroupMode::pull;
    if (target == GroupMode::pop) {
      if (auto usable = co_await prepare_conversion(*members); !usable) co_return std::unexpected(usable.error());
    }
    const auto must_move = [&](const Member& member) { return member.mode != options_.to || changes_order_; };
    if (std::ranges::any_of(*members, must_move)) {
      if (auto safe = co_await check_pop_mode(); !safe) co_return std::unexpected(safe.error());
      if (is_orderly_ && target == GroupMode::pop) co_await warn_of_ceiling();
      if (const auto left = co_await leave_old_mode(); !left) {
        checks_members_ = false;
        const bool is_undone = (co_await write(record_.mode, SwitchPhase::serving)).has_value();
        held_.clear();
        (void)co_await survey();  // Tells the proxies.
        co_return fail(left.error().code, "{}. The group keeps its mode{}", left.error().message,
                       is_undone ? "" : ", and continues within 10 s");
      }
    }
    if (target == GroupMode::pop) {
      if (auto written = co_await write_terms(); !written) co_return std::unexpected(written.error());
    }
    held_.clear();
    checks_members_ = false;
    auto done = co_await enter(target, SwitchPhase::serving, kSettleTime);
    if (!done)
      co_return fail(done.error().code, "{}. Run the command again to finish the switch", done.error().message);
    co_return consumers_;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using GroupMode = queueing::GroupMode;
  using SwitchPhase = queueing::SwitchPhase;
  using DeclaredOrder = queueing::DeclaredOrder;

  static constexpr std::chrono::milliseconds kPoll{100}, kRenewal{1'000}, kStatusTimeout{2'000}, kSettleTime{20'000};
  static constexpr std::chrono::seconds kGroupPause{4};   // The longest time for which the whole group drains.
  static constexpr std::chrono::seconds kGroupResume{2};  // The shortest time for which it is then served.
  static constexpr std::chrono::seconds kShortDrain{30};
  static constexpr std::chrono::milliseconds kReleaseTime{1'500};  // What a proxy usually needs for that phase.

  struct Member {
    std::string id;
    std::int64_t record = 0;
    std::string mode{}, state{};  // Empty if it has not responded.
    std::optional<std::int64_t> uncommitted{};
    pull_via_pop::ConsumerFacts facts{};
  };

  // Chooses the terms. Only a group that is not converted yet is checked.
  Async<void> prepare_conversion(const std::vector<Member>& members) {
    const auto stored = co_await read_highest(queueing::kTermsQueueId);
    if (!stored) co_return std::unexpected(stored.error());
    terms_ = stored_terms_ = queueing::GroupTerms::decode(*stored);
    if (terms_.order == DeclaredOrder::unset) terms_.order = declared_;
    const bool was_ordered = terms_.order == DeclaredOrder::ordered;
    if (options_.is_orderly) terms_.order = DeclaredOrder::ordered;
    if (options_.is_unordered) terms_.order = DeclaredOrder::unordered;
    changes_order_ = was_ordered != (terms_.order == DeclaredOrder::ordered);

    const bool is_converted = record_.mode == GroupMode::pop || std::ranges::count(members, "pop", &Member::mode) > 0;
    if (options_.is_forced) terms_.waiver = queueing::Waiver::forced;
    if (options_.is_forced || is_converted) co_return Result<void>();
    terms_.waiver = queueing::Waiver::none;
    checks_members_ = true;
    for (const auto& [name, address] : masters_) {
      if (auto usable = co_await check_broker(name, address); !usable) co_return usable;
    }
    co_return check_members(members);
  }

  Error refusal(const pull_via_pop::Objection& objection) const {
    return {Errc::invalid_argument, fmt::format("{}; {}", objection.text(), pull_via_pop::override_advice(group_))};
  }

  Async<void> check_broker(std::string name, std::string address) {
    const auto config = co_await cluster_->call(address, wire::make_request(wire::request_code::kGetBrokerConfig));
    if (!config) co_return std::unexpected(config.error());
    const auto broker = pull_via_pop::BrokerFacts::of(name, *config, replicated_.contains(name));
    if (const auto objection = pull_via_pop::check_broker(broker, terms_.order))
      co_return std::unexpected(refusal(*objection));

    const auto offsets =
        co_await cluster_->call(address, wire::make_request(wire::request_code::kGetAllConsumerOffset));
    if (!offsets) co_return std::unexpected(offsets.error());
    const auto stored = wire::decode_body<wire::ConsumerOffsets>(offsets->body);
    if (!stored) co_return Result<void>();  // The user may not see other groups.
    pull_via_pop::TopicsByGroup topics = pull_via_pop::topics_by_group(*stored);
    for (const std::string& topic : topics_) {
      if (topic != retry_topic_) topics[group_].insert(topic);
    }
    if (const auto objection = pull_via_pop::check_retry_topics(broker, group_, topics))
      co_return std::unexpected(refusal(*objection));
    co_return Result<void>();
  }

  // The proxies learn more about their consumers during the switch, so every survey ends with this.
  Result<void> check_members(const std::vector<Member>& members) const {
    for (const Member& member : members) {
      const auto objection = checks_members_ ? pull_via_pop::check_consumer(member.facts, terms_) : std::nullopt;
      if (!objection) continue;
      return std::unexpected(
          in_context(fmt::format("consumer {:?}", queueing::shown_client_id(member.id)), refusal(*objection)));
    }
    return {};
  }

  Async<void> write_terms() {
    if (terms_ == stored_terms_) co_return Result<void>();
    terms_.written_ms = std::max<std::int64_t>(net::unix_now_ms(), stored_terms_.written_ms + 1);
    co_return co_await write_all(queueing::kTermsQueueId, terms_.encode());
  }

  // In RocksDB mode, pulls and POPs share one position. A long poll that ends after the switch would move it past messages.
  Async<void> check_pop_mode() {
    for (const auto& [name, address] : masters_) {
      const auto config = co_await cluster_->call_ok(address, wire::make_request(wire::request_code::kGetBrokerConfig));
      if (!config && config.error().code == Errc::unimplemented) continue;
      if (!config)
        co_return fail(config.error().code, "cannot read the POP mode of broker {}: {}", name, config.error().message);
      if (wire::BrokerConfig(config->body).has_rocksdb_pop()) {
        co_return fail(Errc::invalid_argument,
                       "broker {} has popConsumerKVServiceEnable=true, where a switch under running consumers can lose "
                       "messages; stop the consumers, and run the command again",
                       name);
      }
    }
    co_return Result<void>();
  }

  boost::asio::awaitable<void> warn_of_ceiling() {
    const auto warnings = co_await rocketmq::ordered_ceiling_warnings(cluster_, topics_);
    for (const std::string& warning : warnings) spdlog::warn("{}", warning);
  }

  Async<void> leave_old_mode() {
    if (auto drained = co_await drain(); !drained) co_return drained;
    if (auto empty = co_await while_renewing<void>(check_retries()); !empty) co_return empty;
    co_return co_await enter(record_.mode, SwitchPhase::releasing, kSettleTime);
  }

  // The group pauses only briefly. Consumers that need longer drain by themselves, and then the group tries again.
  Async<void> drain() {
    drain_deadline_ = Clock::now() + options_.timeout;
    for (bool is_first = true;; is_first = false) {
      const auto limit = std::min<Clock::duration>(drain_deadline_ - Clock::now(), kGroupPause);
      auto drained = co_await enter(record_.mode, SwitchPhase::draining, limit);
      if (drained || busy_.empty() || Clock::now() >= drain_deadline_) co_return drained;
      held_.merge(busy_);
      if (auto told = co_await while_renewing<std::vector<Member>>(survey(&held_)); !told)
        co_return std::unexpected(told.error());
      if (auto resumed = co_await write(record_.mode, SwitchPhase::serving); !resumed) co_return resumed;
      if (auto finished = co_await await_held(is_first); !finished) co_return finished;
    }
  }

  // In the first round, a consumer that drains soon is served again, so that it does not wait for a much slower one.
  // Later rounds only add to the held consumers, so they come to an end.
  Async<void> await_held(bool is_first) {
    const auto began = Clock::now();
    std::int64_t previous = 0;
    const std::set<std::string> asked = held_;  // A hold ends unless it is repeated within the lease.
    for (;;) {
      const auto members = co_await survey(&asked);
      if (!members) co_return std::unexpected(members.error());
      std::set<std::string> slow;
      std::int64_t uncommitted = 0;
      bool is_known = true;
      for (const Member& member : *members) {
        if (!held_.contains(member.id) || member.state == "settled") continue;
        if (Clock::now() >= drain_deadline_)
          co_return fail(Errc::timeout, "consumer {:?} {}", queueing::shown_client_id(member.id), problem_of(member));
        slow.insert(member.id);
        uncommitted += member.uncommitted.value_or(0);
        is_known = is_known && member.uncommitted;
      }
      const auto now = Clock::now();
      if (slow.empty() && now - began >= kGroupResume) co_return Result<void>();
      if (is_first && now - began >= kGroupPause && now - began < kShortDrain) held_ = slow;
      if (options_.extends_timeout && is_known && uncommitted < previous) drain_deadline_ = now + options_.timeout;
      if (is_known) previous = uncommitted;
      co_await pause(3 * kPoll);
    }
  }

  Async<void> find_masters() {
    const auto route = co_await cluster_->route(retry_topic_, rocketmq::Freshness::now);
    if (!route && route.error().code == Errc::not_found)
      co_return fail(Errc::not_found, "group {} has had no consumer; see the groups with: gantry group list", group_);
    if (!route) co_return std::unexpected(route.error());
    for (const wire::BrokerData& broker : route->brokers) {
      const std::string* master = rocketmq::master_of(broker);
      if (master == nullptr)
        co_return fail(Errc::unavailable, "broker {} has no master; switch when it has one", broker.broker_name);
      masters_[broker.broker_name] = *master;
      if (broker.broker_addrs.size() > 1) replicated_.insert(broker.broker_name);
    }
    co_return Result<void>();
  }

  Async<queueing::ModeRecord> read() {
    const auto highest = co_await read_highest(queueing::kModeQueueId);
    if (!highest) co_return std::unexpected(highest.error());
    co_return queueing::ModeRecord::decode(*highest);
  }

  Async<std::int64_t> read_highest(std::int32_t queue_id) {
    std::vector<Async<std::optional<std::int64_t>>> requests;
    requests.reserve(masters_.size());
    for (const auto& [name, address] : masters_)
      requests.push_back(admin_.committed(address, group_, {name, queue_id, retry_topic_}));
    const auto responses = co_await rocketmq::gather(cluster_->io(), std::move(requests));
    std::int64_t highest = 0;
    for (const auto& stored : responses) {
      if (!stored) co_return std::unexpected(stored.error());
      highest = std::max(highest, stored->value_or(0));
    }
    co_return highest;
  }

  // A command that is alive renews its record every second.
  Async<void> await_other_switch() {
    auto found = co_await read();
    if (!found) co_return std::unexpected(found.error());
    record_ = *found;
    if (record_.phase != SwitchPhase::serving) co_await pause(kRenewal + 2 * kStatusTimeout);
    co_return Result<void>();
  }

  Async<void> write(GroupMode mode, SwitchPhase phase) {
    const auto stored = co_await read();
    if (!stored) co_return std::unexpected(stored.error());
    if (stored->encode() > record_.encode())
      co_return fail(Errc::unavailable, "another command is switching group {}; wait until it ends", group_);
    record_ = {std::max<std::int64_t>(net::unix_now_ms(), record_.written_ms + 1), mode, phase};
    written_at_ = Clock::now();
    co_return co_await write_all(queueing::kModeQueueId, record_.encode());
  }

  Async<void> write_all(std::int32_t queue_id, std::int64_t value) {
    std::vector<Async<wire::Command>> requests;
    for (const auto& [name, address] : masters_) {
      const wire::UpdateConsumerOffsetRequestHeader header{group_, retry_topic_, queue_id, value, name};
      requests.push_back(
          cluster_->call_ok(address, wire::make_request(wire::request_code::kUpdateConsumerOffset, header)));
    }
    const auto responses = co_await rocketmq::gather(cluster_->io(), std::move(requests));
    for (const auto& written : responses) {
      if (!written) co_return std::unexpected(written.error());
    }
    co_return Result<void>();
  }

  template <class T>
  static Async<void> finish_into(Async<T> work, std::optional<Result<T>>& result, rocketmq::Wakeup& done) {
    result = co_await std::move(work);
    done.notify();
    co_return Result<void>();
  }

  template <class T>
  Async<void> renew_until(const std::optional<T>& result, rocketmq::Wakeup& done) {
    while (record_.phase != SwitchPhase::serving && !result) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(written_at_ + kRenewal - Clock::now());
      if (left.count() > 0) co_await done.wait(left);
      if (result) break;
      if (auto renewed = co_await write(record_.mode, record_.phase); !renewed) co_return renewed;
    }
    co_return Result<void>();
  }

  // A survey of a large group at a distance can take longer than the record's lease. `work` must not write the record.
  template <class T>
  Async<T> while_renewing(Async<T> work) {
    std::optional<Result<T>> result;
    rocketmq::Wakeup done(cluster_->io());
    std::vector<Async<void>> both;
    both.push_back(renew_until(result, done));
    both.push_back(finish_into<T>(std::move(work), result, done));
    const auto outcomes = co_await rocketmq::gather(cluster_->io(), std::move(both));
    if (!outcomes.front()) co_return std::unexpected(outcomes.front().error());
    co_return std::move(*result);
  }

  // The first survey makes the proxies read the record, so the time limit starts after it.
  Async<void> enter(GroupMode mode, SwitchPhase phase, Clock::duration limit) {
    busy_.clear();
    if (auto written = co_await write(mode, phase); !written) co_return written;
    const std::int64_t first = record_.encode();
    const auto is_busy = [&](const Member& member) { return member.record < first || member.state != "settled"; };
    // During a switch, the proxies read it by themselves. Giving them the time to settle saves a long survey.
    if (phase != SwitchPhase::draining && survey_time_ > kReleaseTime) co_await pause(kReleaseTime);
    for (std::optional<Clock::time_point> deadline;;) {
      const auto members = co_await while_renewing<std::vector<Member>>(survey());
      if (!members) co_return std::unexpected(members.error());
      const auto busy = std::ranges::find_if(*members, is_busy);
      if (busy == members->end()) co_return Result<void>();
      if (deadline && Clock::now() >= *deadline) {
        for (const Member& member : *members) {
          if (is_busy(member)) busy_.insert(member.id);
        }
        co_return fail(Errc::timeout, "consumer {:?} {}", queueing::shown_client_id(busy->id), problem_of(*busy));
      }
      if (!deadline) deadline = Clock::now() + limit;
      co_await pause(kPoll);
    }
  }

  std::string_view problem_of(const Member& member) const {
    if (member.state.empty()) return "does not respond";
    const bool drains_alone = record_.phase == SwitchPhase::serving && held_.contains(member.id);
    if (!drains_alone && queueing::ModeRecord::decode(member.record).phase != record_.phase)
      return "has a proxy that cannot read the group's mode; see that proxy's log";
    if (drains_alone || record_.phase == SwitchPhase::draining)
      return "has not committed its messages in time; raise --timeout";
    return "keeps its queues, as it does with assign() or setClientRebalance(false); stop it for the switch";
  }

  // Each broker lists the members, because a client can reach each broker through another proxy.
  Async<std::vector<Member>> survey(const std::set<std::string>* only = nullptr) {
    const auto began = Clock::now();
    std::vector<Async<wire::ConsumerConnection>> listings;
    listings.reserve(masters_.size());
    for (const auto& [name, address] : masters_) listings.push_back(admin_.consumer_connection(address, group_));
    const auto groups = co_await rocketmq::gather(cluster_->io(), std::move(listings));
    auto listed = groups.begin();
    std::vector<Async<Member>> requests;
    std::set<std::string> ids;
    for (const auto& [name, address] : masters_) {
      const auto& group = *listed++;
      if (!group && group.error().code == Errc::not_found) continue;
      if (!group) co_return std::unexpected(group.error());
      if (group->message_model == wire::kBroadcasting)
        co_return fail(Errc::invalid_argument, "group {} broadcasts, and cannot be served by POP", group_);
      for (const auto& [topic, subscription] : group->subscription_table) topics_.insert(topic);
      for (const wire::Connection& client : group->connection_set) {
        if (queueing::is_proxy_member(client.client_id)) continue;  // gRPC consumers always use POP.
        ids.insert(client.client_id);
        if (only == nullptr || only->contains(client.client_id))
          requests.push_back(status_of(address, client.client_id));
      }
    }
    consumers_ = ids.size();
    auto responses = co_await rocketmq::gather(cluster_->io(), std::move(requests));
    survey_time_ = Clock::now() - began;
    std::vector<Member> members;
    for (Result<Member>& member : responses) {
      if (!member) co_return std::unexpected(member.error());
      members.push_back(std::move(*member));
    }
    if (auto usable = check_members(members); !usable) co_return std::unexpected(usable.error());
    co_return members;
  }

  Async<Member> status_of(std::string address, std::string id) {
    const wire::GetConsumerRunningInfoRequestHeader header{group_, id, false};
    wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
    request.fields.add(queueing::kSwitchField, "true");
    if (options_.to == "pop" && !options_.is_forced) request.fields.add(pull_via_pop::kSwitchCheckField, "true");
    if (held_.contains(id)) request.fields.add(pull_via_pop::kSwitchHoldField, "true");
    const auto response = co_await cluster_->call(address, std::move(request), kStatusTimeout);
    Member member{id};
    if (response && response->code == wire::response_code::kNoPermission)
      co_return std::unexpected(rocketmq::error_of_response(*response, "broker " + address));
    if (!response || response->code != wire::response_code::kSuccess) co_return member;
    auto info = wire::decode_body<wire::ConsumerRunningInfo>(response->body);
    if (!info || !info->properties.contains(queueing::kSwitchField)) {
      co_return fail(Errc::invalid_argument,
                     "consumer {:?} is not behind a proxy, or behind one that is older than this command; connect it "
                     "to a current proxy, or stop it",
                     queueing::shown_client_id(id));
    }
    if (info->properties.contains(pull_via_pop::kSwitchKeylessProperty)) {
      co_return fail(Errc::invalid_argument,
                     "proxy {:?} lacks the key of consumer {:?}, and cannot follow the group's mode; give it "
                     "--pull-via-pop-credentials or --acl",
                     info->properties[pull_via_pop::kSwitchKeylessProperty], queueing::shown_client_id(id));
    }
    member.facts = pull_via_pop::ConsumerFacts::decode(info->properties);
    const std::string declared = info->properties[pull_via_pop::kSwitchDeclaredProperty];
    if (!declared.empty())
      declared_ = std::max(declared_, declared == "ordered" ? DeclaredOrder::ordered : DeclaredOrder::unordered);
    if (info->properties.contains(pull_via_pop::kSwitchOrderlyProperty)) is_orderly_ = true;
    // With a port for each broker, only that broker reaches the consumer's connection.
    std::istringstream brokers(info->properties[pull_via_pop::kSwitchBrokersProperty]);
    for (std::string broker; std::getline(brokers, broker);) {
      if (masters_.contains(broker)) continue;
      co_return fail(Errc::invalid_argument,
                     "consumer {:?} also reads from broker {:?}, where these name servers do not list the group; "
                     "give --namesrv the name servers of all its clusters",
                     queueing::shown_client_id(id), broker);
    }
    std::istringstream(info->properties[queueing::kSwitchField]) >> member.record >> member.mode >> member.state;
    member.uncommitted = parse_number<std::uint32_t>(info->properties[pull_via_pop::kSwitchUncommittedProperty]);
    co_return member;
  }

  // The proxies return POP retries through the group's retry topic, which lite pull consumers do not read. Nor does
  // an orderly POP read them.
  Async<void> check_retries() {
    const bool are_read =
        options_.to == "pop" ? !changes_order_ || !options_.is_orderly : topics_.contains(retry_topic_);
    if (are_read) co_return Result<void>();
    for (const std::string& topic : topics_) {
      const std::vector<std::string> names{wire::pop_retry_topic_v1(topic, group_),
                                           wire::pop_retry_topic_v2(topic, group_)};
      for (const std::string& name : names) {
        if (auto empty = co_await check_consumed(name); !empty) co_return empty;
      }
    }
    co_return Result<void>();
  }

  Async<void> check_consumed(std::string topic) {
    for (const auto& [name, address] : masters_) {
      const wire::MessageQueue queue{name, 0, topic};
      const auto end = co_await admin_.max_offset(address, queue);
      if (!end && end.error().code == Errc::not_found) continue;
      if (!end) co_return std::unexpected(end.error());
      if (*end <= 0) continue;
      const auto committed = co_await admin_.committed(address, group_, queue);
      if (!committed) co_return std::unexpected(committed.error());
      if (*end > committed->value_or(0)) {
        co_return fail(Errc::unavailable,
                       "{} messages wait in {}, and these consumers read them only through POP without order; "
                       "try again when they are consumed",
                       *end - committed->value_or(0), topic);
      }
    }
    co_return Result<void>();
  }

  boost::asio::awaitable<void> pause(std::chrono::milliseconds time) {
    rocketmq::Wakeup never(cluster_->io());
    co_await never.wait(time);
  }

  const SwitchRequest& options_;
  const std::string& group_ = options_.group;
  const std::string retry_topic_ = queueing::retry_topic(group_);
  std::shared_ptr<rocketmq::Cluster> cluster_;
  rocketmq::AdminQueries admin_;
  std::map<std::string, std::string> masters_;  // The addresses, by broker name.
  std::set<std::string> topics_;                // That the consumers subscribe to.
  queueing::ModeRecord record_;                 // The newest that this command has read or written.
  std::set<std::string> busy_;                  // The consumers that made the last phase time out.
  std::set<std::string> held_;                  // The consumers that drain while the others are served.
  bool is_orderly_ = false;
  std::set<std::string> replicated_;               // The brokers that have slaves.
  DeclaredOrder declared_ = DeclaredOrder::unset;  // By the proxies' flags. Ordered wins.
  queueing::GroupTerms stored_terms_, terms_;
  bool changes_order_ = false, checks_members_ = false;
  Clock::time_point written_at_, drain_deadline_;
  Clock::duration survey_time_{};
  std::size_t consumers_ = 0;
};

}  // namespace

boost::asio::awaitable<Result<std::size_t>> run_group_switch(const SwitchRequest& request,
                                                             std::shared_ptr<rocketmq::Cluster> cluster) {
  GroupSwitch change(request, std::move(cluster));
  co_return co_await change.run();
}

}  // namespace gantry::proxy
