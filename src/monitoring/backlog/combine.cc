#include "backlog/combine.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "backlog/consumer_reports.h"
#include "backlog/retired.h"
#include "base/invariant.h"
#include "queueing/member_id.h"

namespace gantry::lag {
namespace {

// The reports of a group that is only known to be orderly.
std::shared_ptr<const ConsumerReports> orderly_reports() {
  static const auto reports = [] {
    auto member = std::make_shared<ConsumerReport>();
    member->is_ordered = true;
    auto all = std::make_shared<ConsumerReports>();
    all->members.push_back(std::move(member));
    return all;
  }();
  return reports;
}

// A sum is unknown as soon as one of its parts is.
void add_to_sum(std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
  if (!sum || !part || __builtin_add_overflow(*sum, *part, &*sum)) sum.reset();
}

// No request of a client shows how far a consumer has pulled.
void forget_in_flight(std::vector<QueueReading>& queues, Reasons& unknown) {
  bool has_forgotten = false;
  for (QueueReading& queue : queues) {
    if (queue.lag == 0 || !queue.in_flight) continue;
    queue.in_flight = queue.ready = std::nullopt;
    has_forgotten = true;
  }
  if (!has_forgotten) return;
  unknown.emplace_back(queues.front().broker + ": in flight and ready: an endpoint for clients does not report them",
                       Cause::not_at_endpoint);
}

void mark_unconfirmed(std::vector<QueueReading>& queues) {
  for (QueueReading& queue : queues) {
    queue.unconfirmed = queue.lag.value_or(0);
    queue.is_age_unconfirmed = true;
  }
}

// Builds the reading of one pair, a broker at a time.
class Combination {
 public:
  explicit Combination(PairFacts& facts) : facts_(facts), guessed_held_(facts.held ? guess_missing(*facts.held) : 0) {
    reading_.topic = facts.topic;
    reading_.group = facts.group;
    is_complete_ = !facts.brokers.empty() &&
                   std::ranges::none_of(facts.brokers, [](const auto& broker) { return broker.failed.has_value(); });
    if (is_complete_) reading_.retry = reading_.retry_ready = reading_.dead_letter = 0;
    if (is_complete_) reading_.delayed = reading_.delayed_retry = 0;
    if (facts.brokers.empty()) reading_.unknown.emplace_back("no broker holds the topic");
    // Without any response, there is nothing to extrapolate from.
    const auto hides_holders = [](const auto& broker) { return lacks_held(broker) && !broker.knows_members(); };
    knows_all_held_ = facts.held && facts.held->uncounted == 0 && !facts.held->gap &&
                      (facts.held->counted > 0 || facts.held->missing == 0) &&
                      std::ranges::none_of(facts.brokers, hides_holders);
  }

  void add(FactsAtBroker& broker) {
    if (broker.failed) {
      const Errc code = broker.failed->code;
      const bool is_denied = code == Errc::permission_denied || code == Errc::unauthenticated;
      reading_.gaps.push_back({Gap::Kind::broker, broker.failed->message, std::nullopt, is_denied});
      return reading_.unknown.push_back(broker.failed->message);
    }
    progress_ += progress_of(broker.queues);
    add_profile(broker);
    add_queues(broker);
    add_retries(broker);
    add_to_sum(reading_.dead_letter, known(broker, "dead letters", broker.dead_letters));
    add_members(broker);
    add_delayed(broker);
  }

  LagReading finish(UnlistedMembers& unlisted, std::int64_t now_ms) {
    sum_up(reading_, is_complete_);
    if (sample_.all > 0) reading_.own_share = sample_.matching / sample_.all;
    add_gap_in_reports();
    for (const std::string& broker : facts_.drained) add_drained(broker);
    count_consumers(unlisted, now_ms);
    for (const FactsAtBroker& broker : facts_.brokers) {
      if (broker.is_slave && is_complete_) mark_read_from_slave(reading_, broker.name);
      if (broker.is_disputed && is_complete_) mark_disputed_master(reading_, broker.name);
    }
    if (reading_.broadcasting) mark_broadcasting(reading_);
    invariant(!reading_.lag || (is_complete_ && *reading_.lag >= 0), "a lag counts every broker of the topic");
    if (!reading_.lag && reading_.unknown.empty())
      reading_.unknown.emplace_back("the brokers' offsets are too large to add");
    // Callers show the first reason, so failures come first.
    std::ranges::stable_partition(reading_.unknown, [](const Reason& reason) { return !is_normal_state(reason); });
    return std::move(reading_);
  }

 private:
  // Records the reason if the fact's request has failed.
  template <class T>
  std::optional<T> known(const FactsAtBroker& broker, const char* what, const Fact<T>& fact,
                         Cause cause = Cause::failure) {
    if (!fact) return std::nullopt;
    if (*fact) return **fact;
    reading_.unknown.emplace_back(fmt::format("{}: {}: {}", broker.name, what, fact->error().message), cause);
    return std::nullopt;
  }

  void add_estimate(std::string reason) {
    if (std::ranges::count(reading_.estimates, reason) == 0) reading_.estimates.push_back(std::move(reason));
  }

  void add_drained(const std::string& broker) {
    add_estimate(broker + ": it is gone, and had nothing left to consume");
    reading_.warnings.push_back(
        fmt::format("{} is gone, and counts as empty because it was drained; a restart forgets that, so {}", broker,
                    kRetireBrokerAdvice));
  }

  void add_profile(FactsAtBroker& broker) {
    const GroupProfile& profile = broker.profile;
    reading_.pop = reading_.pop || profile.pop;
    reading_.broadcasting = reading_.broadcasting || profile.broadcasting;
    if (profile.filter && !profile.filter->matches_everything()) reading_.filter = profile.filter;
    if (broker.member_mode == MemberMode::orderly_pop) reading_.reports = orderly_reports();
    sample_.matching += broker.sample.matching;
    sample_.all += broker.sample.all;
    std::ranges::move(broker.warnings, std::back_inserter(reading_.warnings));
  }

  void add_queues(FactsAtBroker& broker) {
    const GroupState group = group_state(broker, facts_.needs_age, facts_.needs_consumers);
    const bool needs_held = facts_.held && lacks_held(broker);
    std::vector<QueueReading> queues;
    Reasons unknown;
    if (broker.is_lite()) {
      LiteLag& lite = **broker.lite;
      queues.push_back(std::move(lite.queue));
      unknown = std::move(lite.unknown);
      if (!lite.estimate.empty()) add_estimate(lite.estimate);
    } else {
      for (const auto& [id, queue] : broker.queues) {
        if (queue.scanned && !queue.scanned->estimate.empty())
          add_estimate(broker.name + ": " + queue.scanned->estimate);
      }
      queues = readings_of(std::move(broker.queues), group, facts_.policy, unknown);
      if (std::ranges::any_of(queues, [](const QueueReading& queue) { return queue.lag > 0; }))
        add_doubts(broker, queues);
    }
    if (broker.is_slave || broker.is_disputed) mark_unconfirmed(queues);
    for (QueueReading& queue : queues) {
      if (!broker.sample.totals.empty()) queue.sampled = broker.sample.totals[queue.queue_id];
    }
    if (broker.is_behind_endpoint && !group.nobody) forget_in_flight(queues, unknown);
    if (needs_held && !queues.empty()) add_held_messages(broker, queues, unknown);
    reading_.queues.insert(reading_.queues.end(), std::move_iterator(queues.begin()), std::move_iterator(queues.end()));
    std::ranges::move(unknown, std::back_inserter(reading_.unknown));
  }

  // The missing details that could have made a backlog smaller.
  void add_doubts(const FactsAtBroker& broker, std::vector<QueueReading>& queues) {
    // An endpoint can respond with an error for a group without members.
    const bool lacks_filter =
        broker.members && !*broker.members && !broker.profile.filter && !broker.is_behind_endpoint;
    if (broker.lite)
      add_estimate(broker.name + ": the group may read only lite topics: " + broker.lite->error().message);
    if (lacks_filter) add_estimate(broker.name + ": the group's filter is unknown, so all messages count");
    if (broker.lite || lacks_filter) mark_unconfirmed(queues);
  }

  void add_held_messages(FactsAtBroker& broker, std::vector<QueueReading>& queues, Reasons& unknown) {
    uses_held_ = true;
    if (facts_.held->missing > 0) {
      add_estimate(fmt::format("the messages in flight at {} of the consumers are extrapolated", facts_.held->missing));
    } else if (guessed_held_ > 0) {
      add_estimate("the consumers reported no message in flight, but may have received one since");
    }
    if (facts_.held->outdated > 0)
      add_estimate(fmt::format("{} of the consumers count with an earlier report", facts_.held->outdated));
    if (guessed_held_ > 0 && queues.front().lag) {
      queues.front().nominal = nominal_guess(*facts_.held);
      queues.front().unconfirmed += guessed_held_;
    }
    const std::int64_t retried = add_held(*facts_.held, std::exchange(guessed_held_, 0), knows_all_held_, queues);
    if (broker.retries && *broker.retries) {
      Retries& retries = **broker.retries;
      retries.ready = retries.messages;
      retries.messages += retried;
    }
    if (knows_all_held_)
      std::erase_if(unknown, [](const Reason& reason) { return reason.cause == Cause::pop_unreported; });
  }

  std::optional<Gap> gap_in_reports() const {
    if (!uses_held_) {
      for (const FactsAtBroker& broker : facts_.brokers) {
        if (!facts_.needs_consumers || !lacks_held(broker) || !broker.members || *broker.members) continue;
        const Error& error = broker.members->error();
        if (error.code == Errc::timeout || error.code == Errc::unavailable)
          return Gap{Gap::Kind::reports,
                     fmt::format("{}: the POP consumers are unknown: {}", broker.name, error.message)};
      }
      return std::nullopt;
    }
    const Held& held = *facts_.held;
    // Up to here, the truth is at most about twice the lag, or one message for each consumer more.
    if (held.gap || held.unusual_since <= reading_.lag.value_or(0) + held.counted) return held.gap;
    return Gap{
        Gap::Kind::reports,
        fmt::format("up to {} messages were delivered after the POP consumers' last reports", held.delivered_since),
        held.delivered_since};
  }

  void add_gap_in_reports() {
    auto gap = gap_in_reports();
    if (!gap) return;
    add_estimate(gap->reason);
    reading_.gaps.push_back(std::move(*gap));
  }

  void add_retries(const FactsAtBroker& broker) {
    const auto retries = known(broker, "retry", broker.retries);
    if (!retries) {
      reading_.retry = reading_.retry_ready = std::nullopt;
      return;
    }
    add_to_sum(reading_.retry, retries->messages);
    add_to_sum(reading_.retry_ready, retries->ready);
    reading_.group_retries[broker.name] = retries->group;
  }

  void add_delayed(const FactsAtBroker& broker) {
    const auto delayed = known(broker, "delayed messages", broker.delayed, Cause::delayed_unread);
    if (!delayed) {
      reading_.delayed = reading_.delayed_retry = std::nullopt;
      return;
    }
    add_to_sum(reading_.delayed, delayed->of_topic);
    add_to_sum(reading_.delayed_retry, delayed->of_retries);
    reading_.group_delayed[broker.name] = delayed->of_retries;
  }

  void add_members(const FactsAtBroker& broker) {
    if (!facts_.needs_consumers) return;
    const auto members = known(broker, "consumers", broker.members);
    if (members && broker.profile.unlisted_consumers)
      reading_.unknown.emplace_back(fmt::format("{}: consumers: {}", broker.name, kPopNotTold), Cause::pop_unreported);
    if (!broker.has_members()) return;
    const auto& subscriptions = (*members)->subscription_table;
    is_subscribed_ = is_subscribed_ || subscriptions.empty() || subscriptions.contains(facts_.topic);
    for (const wire::Connection& member : (*members)->connection_set)
      clients_.insert(queueing::client_of_member(member.client_id));
  }

  void count_consumers(UnlistedMembers& unlisted, std::int64_t now_ms) {
    if (!is_complete_ || !facts_.needs_consumers || !std::ranges::all_of(facts_.brokers, &FactsAtBroker::knows_members))
      return;
    // An offset that becomes known has not advanced, so only readings with a lag count.
    if (reading_.lag && !reading_.pop &&
        unlisted.update(facts_.topic, facts_.group, !clients_.empty(), progress_, now_ms)) {
      reading_.unknown.emplace_back(
          "consumers: the brokers list none, but the group's offsets advance; unless they are short-lived, give the "
          "address of Apache's proxy to count them",
          Cause::members_unlisted);
      reading_.in_flight = reading_.ready = std::nullopt;
      for (QueueReading& queue : reading_.queues) queue.in_flight = queue.ready = std::nullopt;
      return;
    }
    std::set<std::string_view> hosts;
    for (const std::string_view client : clients_) hosts.insert(client.substr(0, client.find('@')));
    reading_.consumers = std::ssize(clients_);
    reading_.consumer_hosts = std::ssize(hosts);
    reading_.has_left_topic = !clients_.empty() && !is_subscribed_;
    for (const std::string_view client : clients_)
      reading_.member_hashes.push_back(std::hash<std::string_view>()(client));
  }

  PairFacts& facts_;
  LagReading reading_;
  bool is_complete_ = false;  // Every broker's offsets were read.
  bool is_subscribed_ = false;
  bool uses_held_ = false;
  bool knows_all_held_ = false;
  std::int64_t guessed_held_;  // The first broker that lacks the held messages gets them.
  std::uint64_t progress_ = 0;
  FilterShare sample_;
  std::set<std::string_view> clients_;  // They refer to the facts.
};

LagReading combine_brokers(PairFacts& facts, UnlistedMembers& unlisted, std::int64_t now_ms) {
  Combination combination(facts);
  for (FactsAtBroker& broker : facts.brokers) combination.add(broker);
  return combination.finish(unlisted, now_ms);
}

// Null unless some brokers have failed, and the others have a lag.
std::shared_ptr<const LagReading> combine_known_part(const PairFacts& all, std::int64_t now_ms) {
  const auto has_failed = [](const FactsAtBroker& broker) { return broker.failed.has_value(); };
  if (std::ranges::none_of(all.brokers, has_failed)) return nullptr;
  PairFacts facts = all;
  std::erase_if(facts.brokers, has_failed);
  UnlistedMembers unlisted;  // The offsets of a part must not be compared with those of the whole.
  LagReading part = combine_brokers(facts, unlisted, now_ms);
  part.queues = std::vector<QueueReading>();
  return part.lag ? std::make_shared<const LagReading>(std::move(part)) : nullptr;
}

}  // namespace

bool shows_pop(const FactsAtBroker& broker) {
  return broker.profile.pop || broker.is_lite() || tells_pop(broker.queues) || broker.has_pop_retries();
}

void settle_mode(const std::string& topic, const std::string& group, FactsAtBroker& broker, GroupMemory& memory,
                 std::int64_t now_ms) {
  GroupProfile& profile = broker.profile;
  // A second time, the recalled mode would count as new evidence, and never be forgotten.
  if (!std::exchange(broker.has_recalled_mode, true)) {
    profile.pop = shows_pop(broker);
    memory.modes.update(topic, group, profile, now_ms);
  }
  if (broker.member_mode != MemberMode::classic) return;
  profile.pop = false;
  for (auto& [id, queue] : broker.queues) queue.pop_in_flight = queue.pop_ready = std::nullopt;
}

GroupState group_state(const FactsAtBroker& broker, bool needs_age, bool needs_consumers) {
  return {.pop = broker.profile.pop,
          .nobody = needs_consumers && broker.knows_members() && !broker.has_members(),
          .age_asked = needs_age,
          .in_flight_asked = needs_consumers};
}

bool lacks_held(const FactsAtBroker& broker) {
  return !broker.failed && broker.profile.pop && !broker.is_lite() && !broker.is_embedded &&
         !broker.is_behind_endpoint && !tells_pop(broker.queues);
}

LagReading combine(PairFacts facts, GroupMemory& memory, std::int64_t now_ms) {
  for (FactsAtBroker& broker : facts.brokers) {
    if (!broker.failed) settle_mode(facts.topic, facts.group, broker, memory, now_ms);
  }
  auto known_part = combine_known_part(facts, now_ms);
  LagReading reading = combine_brokers(facts, memory.unlisted, now_ms);
  reading.known_part = std::move(known_part);
  memory.drained.learn(facts, reading, now_ms);
  return reading;
}

}  // namespace gantry::lag
