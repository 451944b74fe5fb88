#include "proxy/filters/pull_via_pop/first_conversion.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/parse_number.h"
#include "base/shell_word.h"
#include "net/clock.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "pull_via_pop/mode_follower.h"
#include "pull_via_pop/switch_status.h"
#include "queueing/held_messages.h"
#include "queueing/member_id.h"
#include "rocketmq/gather.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::proxy {
namespace {

class FirstConversion {
 public:
  using Verdict = std::optional<pull_via_pop::Objection>;
  template <class T>
  using Async = boost::asio::awaitable<T>;

  FirstConversion(FilterEnvironment environment, FilterContext context, FirstMember member)
      : environment_(std::move(environment)), context_(std::move(context)), member_(std::move(member)) {}

  Async<Result<Verdict>> run() {
    brokers_ = co_await brokers_of_group(environment_.clusters, group_, member_.topics);
    Others others = Others::none;
    if (!member_.is_converted) others = co_await ask_others();
    if (others == Others::unlisted) co_return fail(Errc::unavailable, "no broker lists the group's members");
    if (others == Others::pulling) co_return group_is_pulling(group_);
    if (others == Others::unknown) co_return others_are_unknown();

    const queueing::GroupTerms terms{net::unix_now_ms(), environment_.config.pull_via_pop.order_of(group_),
                                     member_.is_converted ? queueing::Waiver::inherited : queueing::Waiver::none};
    if (terms.waiver == queueing::Waiver::none) {
      if (Verdict objection = pull_via_pop::check_consumer(member_.facts, terms)) co_return overridable(*objection);
      const Result<Verdict> checked = co_await check_brokers(terms.order);
      if (!checked) co_return checked;
      if (*checked) co_return overridable(**checked);
    }
    const Result<void> written = co_await write(terms);
    if (!written) co_return std::unexpected(written.error());
    co_await tell_members();
    co_return Verdict();
  }

 private:
  // From the least to the most telling.
  enum class Others { unlisted, none, unknown, pulling };
  struct Call {
    std::string broker;
    wire::Command request;
  };
  using Members = std::map<std::string, std::vector<std::string>>;  // Their IDs, by broker.

  static constexpr std::chrono::milliseconds kResponseTime{5'000};
  static constexpr std::size_t kAskedMax = 4;  // Each request occupies a thread of the broker.
  static constexpr std::size_t kToldMax = 64;  // For each broker. The group had no active member a moment ago.

  Async<std::vector<wire::Command>> send_all(std::vector<Call> calls) {
    std::vector<Async<wire::Command>> responses;
    for (auto& [broker, request] : calls) {
      if (member_.signer) wire::sign(request, *member_.signer);
      responses.push_back(context_.call(std::move(request), broker, kResponseTime, FilterContext::Via::shared));
    }
    co_return co_await rocketmq::gather(environment_.io, std::move(responses));
  }

  // One call for each of `brokers_`, in their order.
  template <class Make>
  std::vector<Call> to_each_broker(Make make_request) const {
    std::vector<Call> calls;
    calls.reserve(brokers_.size());
    for (const std::string& broker : brokers_) calls.push_back({broker, make_request(broker)});
    return calls;
  }

  std::vector<Call> to_all_brokers(const wire::Command& request) const {
    return to_each_broker([&](const std::string&) { return request; });
  }

  Call status_call(const std::string& broker, const std::string& id, std::string_view field) const {
    const wire::GetConsumerRunningInfoRequestHeader header{group_, id, false};
    Call call{broker, wire::make_request(wire::request_code::kGetConsumerRunningInfo, header)};
    call.request.fields.add(field, "true");
    return call;
  }

  // Leaves out gRPC consumers, which always use POP, and the brokers that list nobody.
  Async<Members> list_members() {
    wire::Command request = wire::make_request(wire::request_code::kGetConsumerListByGroup);
    request.fields.add("consumerGroup", group_);
    const auto responses = co_await send_all(to_all_brokers(request));
    Members members;
    auto response = responses.begin();
    for (const std::string& broker : brokers_) {
      const wire::Command& listing = *response++;
      auto list = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(listing.body);
      if (listing.code != wire::response_code::kSuccess || !list) continue;
      std::erase_if(list->consumer_id_list, queueing::is_proxy_member);
      members[broker] = std::move(list->consumer_id_list);
    }
    co_return members;
  }

  // A consumer's proxy reports that it is joining, or already has virtual offsets. Without a proxy, the client responds.
  static Others state_in(const wire::Command& response) {
    auto info = wire::decode_body<wire::ConsumerRunningInfo>(response.body);
    if (response.code != wire::response_code::kSuccess || !info) return Others::unknown;
    const bool is_served_by_pop = info->properties.contains(pull_via_pop::kJoiningField) ||
                                  info->properties.contains(queueing::kHeldField) || !info->mq_pop_table.empty();
    return is_served_by_pop ? Others::none : Others::pulling;
  }

  // Consumers that start together see each other, and must not take each other for a pulling group.
  Async<Others> ask_others() {
    const Members members = co_await list_members();
    if (members.empty()) co_return Others::unlisted;
    std::set<std::string> asked{member_.client_id};
    std::vector<Call> calls;
    for (const auto& [broker, ids] : members) {
      for (const std::string& id : ids) {
        if (calls.size() < kAskedMax && asked.insert(id).second)
          calls.push_back(status_call(broker, id, pull_via_pop::kJoiningField));
      }
    }
    const auto responses = co_await send_all(std::move(calls));
    Others others = Others::none;
    for (const wire::Command& response : responses) others = std::max(others, state_in(response));
    co_return others;
  }

  // A broker that is down must not stop the group's start. The proxy warns if it proves unsafe later.
  Async<Result<Verdict>> check_brokers(queueing::DeclaredOrder order) {
    const wire::Command get_settings = wire::make_request(wire::request_code::kGetBrokerConfig);
    const wire::Command get_offsets = wire::make_request(wire::request_code::kGetAllConsumerOffset);
    const auto settings = co_await send_all(to_all_brokers(get_settings));
    const auto offsets = co_await send_all(to_all_brokers(get_offsets));
    if (std::ranges::all_of(settings, pull_via_pop::is_unavailable))
      co_return fail(Errc::unavailable, "no broker shows its settings: {}", settings.front().remark);
    for (std::size_t i = 0; i < settings.size(); ++i) {
      if (pull_via_pop::is_unavailable(settings[i])) continue;
      const std::string& name = *std::next(brokers_.begin(), static_cast<std::ptrdiff_t>(i));
      const auto broker = pull_via_pop::BrokerFacts::of(name, settings[i], environment_.clusters.has_slaves(name));
      if (Verdict objection = pull_via_pop::check_broker(broker, order)) co_return objection;
      const auto stored = wire::decode_body<wire::ConsumerOffsets>(offsets[i].body);
      if (!stored) continue;
      pull_via_pop::TopicsByGroup topics = pull_via_pop::topics_by_group(*stored);
      topics[group_] = member_.topics;
      if (Verdict objection = pull_via_pop::check_retry_topics(broker, group_, topics)) co_return objection;
    }
    co_return Verdict();
  }

  // Writes nothing if another proxy or a switch has come first. The terms go first, because proxies read them last.
  Async<Result<void>> write(queueing::GroupTerms terms) {
    std::vector<Call> calls =
        to_each_broker([&](const std::string& broker) { return record_query(group_, queueing::kModeQueueId, broker); });
    auto responses = co_await send_all(std::move(calls));
    std::int64_t newest = 0;
    for (const wire::Command& response : responses)
      newest = std::max(newest, parse_number<std::int64_t>(response.fields.get("offset")).value_or(0));
    const auto stored = queueing::ModeRecord::decode(newest);
    const bool is_switching = stored.phase != queueing::SwitchPhase::serving &&
                              terms.written_ms - stored.written_ms < pull_via_pop::ModeFollower::kAbandonedMs;
    if (stored.mode != queueing::GroupMode::unset || is_switching) co_return Result<void>();

    calls = to_each_broker([&](const std::string& broker) {
      return record_update(group_, queueing::kTermsQueueId, terms.encode(), broker);
    });
    co_await send_all(std::move(calls));
    const queueing::ModeRecord record{std::max(terms.written_ms, stored.written_ms + 1), queueing::GroupMode::pop};
    calls = to_each_broker([&](const std::string& broker) {
      return record_update(group_, queueing::kModeQueueId, record.encode(), broker);
    });
    responses = co_await send_all(std::move(calls));
    if (std::ranges::count(responses, wire::response_code::kSuccess, &wire::Command::code) > 0)
      co_return Result<void>();
    const std::string why = responses.empty() ? "no broker has its topics" : responses.front().remark;
    co_return fail(Errc::unavailable, "cannot record the group's mode: {}", why);
  }

  // A consumer that has joined meanwhile may have read the record too early. This request makes its proxy read again.
  Async<void> tell_members() {
    const Members members = co_await list_members();
    for (const auto& [broker, ids] : members) {
      for (std::size_t i = 0; i < std::min(ids.size(), kToldMax); ++i) {
        Call call = status_call(broker, ids[i], queueing::kSwitchField);
        if (member_.signer) wire::sign(call.request, *member_.signer);
        context_.call(std::move(call.request), broker, [](wire::Command&&) {}, FilterContext::Via::shared);
      }
    }
  }

  pull_via_pop::Objection others_are_unknown() const {
    pull_via_pop::Objection objection = group_is_pulling(group_);
    objection.problem = "its other members do not say whether they pull, which with ACL needs Get on the group";
    return objection;
  }

  Verdict overridable(pull_via_pop::Objection objection) const {
    objection.remedy += "; " + pull_via_pop::override_advice(group_);
    return objection;
  }

  const FilterEnvironment environment_;
  const FilterContext context_;
  const FirstMember member_;
  const std::string& group_ = member_.group;
  std::set<std::string> brokers_;
};

}  // namespace

pull_via_pop::Objection group_is_pulling(std::string_view group) {
  return {"pulling", "it has consumers that are pulling",
          fmt::format("run `gantry group switch {} --to pop`", as_shell_word(group))};
}

boost::asio::awaitable<Result<std::optional<pull_via_pop::Objection>>> convert_first(FilterEnvironment environment,
                                                                                     FilterContext context,
                                                                                     FirstMember member) {
  FirstConversion conversion(std::move(environment), std::move(context), std::move(member));
  co_return co_await conversion.run();
}

}  // namespace gantry::proxy
