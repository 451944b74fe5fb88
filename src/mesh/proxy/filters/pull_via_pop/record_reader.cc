#include "proxy/filters/pull_via_pop/record_reader.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/parse_number.h"
#include "base/shell_word.h"
#include "net/clock.h"
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "pull_via_pop/leases.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

using queueing::SwitchPhase;

constexpr std::int64_t kConvertedReadMs = 30'000, kFailedReadMs = 1'000;
// Clients wait 3 s for a response. Once one broker has responded, a consumer hardly waits for the others.
constexpr std::int64_t kReadingWaitMs = 2'000, kOtherBrokersWaitMs = 300;
// Brokers drop a member after 120 s without a heartbeat, and a switch does not reach it then.
constexpr std::int64_t kRejoinedMs = 90'000;

std::int64_t offset_in(const wire::Command& response) {
  return parse_number<std::int64_t>(response.fields.get("offset")).value_or(-1);
}

}  // namespace

RecordReader::RecordReader(const FilterEnvironment& environment, const FilterContext& context, const std::string& group,
                           pull_via_pop::ModeFollower& follower, Owner owner)
    : environment_(environment), context_(context), group_(group), follower_(follower), owner_(std::move(owner)) {}

void RecordReader::note_key(const wire::Command& request) {
  if (environment_.config.pull_via_pop.users.is_current(signer_)) return;
  auto signer = signer_for(environment_.config, request);
  key_problem_ = signer ? std::nullopt : std::optional(signer.error().message);
  if (signer) signer_ = std::move(*signer);
}

void RecordReader::note_topic(std::string_view topic) {
  if (topics_.size() < kTopicsMax && queueing::is_valid_topic(topic) && !queueing::is_retry_topic(topic))
    topics_.emplace(topic);
}

// A broker that has got the group's topic may still lack its record.
void RecordReader::note_broker(const ActiveRequest& pull) {
  if (!follower_.has_record() || queueing::is_retry_topic(pull.topic())) return;
  const auto broker = known_broker(environment_.clusters, pull);
  if (broker && environment_.clusters.owner(*broker) != nullptr && asked_brokers_.insert(*broker).second) due_ms_ = 0;
}

void RecordReader::note_heartbeat() {
  const std::int64_t now_ms = net::steady_now_ms();
  const auto previous_ms = std::exchange(heartbeat_ms_, now_ms);
  if (previous_ms && now_ms - *previous_ms < kRejoinedMs) return;
  due_ms_ = 0;
  mark_stale();
}

bool RecordReader::is_due() const { return due_ms_ != pull_via_pop::kNever && net::steady_now_ms() >= due_ms_; }

bool RecordReader::is_overdue() const { return is_reading() && net::steady_now_ms() >= overdue_ms_; }

void RecordReader::accept_partial_reading() {
  if (!stored_records_.empty()) is_read_ = true;
}

bool RecordReader::start() {
  if (is_reading() || key_problem_) return false;
  queries_ = 1;
  is_stale_ = false;
  overdue_ms_ = net::steady_now_ms() + kReadingWaitMs;
  environment_.scope.spawn("a reading of a group's mode",
                           [this, owner = owner_.keep_alive()] { return query_brokers(); });
  return true;
}

boost::asio::awaitable<void> RecordReader::query_brokers() {
  const auto brokers = co_await brokers_of_group(environment_.clusters, group_, topics_);
  queries_ += brokers.size();
  for (const std::string& broker : brokers) query_mode(broker);
  end_query();
}

void RecordReader::query_mode(const std::string& broker) {
  asked_brokers_.insert(broker);
  call(record_query(group_, queueing::kModeQueueId, broker), broker, [this, broker](wire::Command&& response) {
    if (response.code == wire::response_code::kQueryNotFound) return on_record(broker, 0);
    if (response.code != wire::response_code::kSuccess) return on_query_failed(broker, response);
    // The terms change only together with the record, unless they have no order yet.
    const std::int64_t record = offset_in(response);
    const bool is_pop = queueing::ModeRecord::decode(record).mode == queueing::GroupMode::pop;
    const bool is_known =
        record <= follower_.record().encode() && stored_terms_.order != queueing::DeclaredOrder::unset;
    return is_pop && !is_known ? query_terms(broker, record) : on_record(broker, record);
  });
}

void RecordReader::query_terms(const std::string& broker, std::int64_t record) {
  call(record_query(group_, queueing::kTermsQueueId, broker), broker, [this, broker, record](wire::Command&& response) {
    if (response.code != wire::response_code::kSuccess && response.code != wire::response_code::kQueryNotFound)
      return on_query_failed(broker, response);
    stored_terms_ = queueing::GroupTerms::decode(std::max(stored_terms_.encode(), offset_in(response)));
    on_record(broker, record);
  });
}

void RecordReader::on_record(const std::string& broker, std::int64_t record) {
  const std::int64_t now_ms = net::steady_now_ms();
  stored_records_[broker] = record;
  follower_.on_record(queueing::ModeRecord::decode(record), now_ms, net::unix_now_ms());
  if (follower_.phase() == SwitchPhase::serving) overdue_ms_ = std::min(overdue_ms_, now_ms + kOtherBrokersWaitMs);
  end_query();
}

void RecordReader::on_query_failed(const std::string& broker, const wire::Command& response) {
  is_denied_ = response.code == wire::response_code::kNoPermission;
  const bool is_of_interest = follower_.is_pop() || follower_.phase() != SwitchPhase::serving;
  if (is_of_interest && log_limit_.admit())
    spdlog::warn("proxy: group {}: cannot read its mode from broker {}: {:?}", group_, broker, response.remark);
  end_query();
}

void RecordReader::end_query() {
  if (--queries_ > 0) return owner_.on_progress();
  const std::int64_t now_ms = ended_ms_ = net::steady_now_ms();
  const bool has_failed = stored_records_.empty();
  if (is_stale_) {
    due_ms_ = now_ms;
  } else if (has_failed) {
    due_ms_ = now_ms + (is_denied_ ? kConvertedReadMs : kFailedReadMs);
  } else {
    due_ms_ = follower_.is_pop() && follower_.has_record() ? now_ms + kConvertedReadMs : pull_via_pop::kNever;
  }
  if (!has_failed) is_read_ = true;
  store_declared_order();
  spread_record();
  owner_.on_end();
}

// A group that was converted without a declared order gets that of the first proxy whose flags have one.
void RecordReader::store_declared_order() {
  using queueing::DeclaredOrder;
  const DeclaredOrder declared = environment_.config.pull_via_pop.order_of(group_);
  if (follower_.record().mode != queueing::GroupMode::pop || declared == DeclaredOrder::unset) return;
  if (stored_terms_.order == DeclaredOrder::unset) {
    const queueing::GroupTerms terms{stored_terms_.written_ms + 1, declared, stored_terms_.waiver};
    for (const std::string& broker : stored_records_ | std::views::keys)
      call(record_update(group_, queueing::kTermsQueueId, terms.encode(), broker), broker);
  } else if (stored_terms_.order != declared) {
    const std::string text = fmt::format(
        "its recorded order differs from this proxy's flag; change it with `gantry group switch {} --to pop --{}`",
        as_shell_word(group_), declared == DeclaredOrder::ordered ? "orderly" : "unordered");
    if (environment_.converted_groups->at(group_)->add_warning(text)) spdlog::warn("proxy: group {}: {}", group_, text);
  }
}

// The mode must outlast the brokers that it was written to, as when a topic moves to another cluster. The next reading
// repeats a write that has failed.
void RecordReader::spread_record() {
  const std::map<std::string, std::int64_t> stored = std::exchange(stored_records_, {});
  const queueing::ModeRecord record = follower_.record();
  const bool is_stored = std::ranges::count(stored | std::views::values, record.encode()) > 0;
  if (!is_stored || record.phase != SwitchPhase::serving || !follower_.has_record() || topics_.empty()) return;
  for (const auto& [broker, value] : stored) {
    if (value >= record.encode()) continue;
    due_ms_ = std::min(due_ms_, net::steady_now_ms() + kConvertedReadMs);
    auto write_record = [this, name = broker, record](wire::Command&&) {
      call(record_update(group_, queueing::kModeQueueId, record.encode(), name), name);
    };
    call(record_update(group_, queueing::kTermsQueueId, stored_terms_.encode(), broker), broker,
         std::move(write_record));
  }
}

void RecordReader::call(wire::Command request, const std::string& broker, FilterContext::OnResponse on_response) {
  if (signer_) wire::sign(request, *signer_);
  context_.call(
      std::move(request), broker,
      [owner = owner_.keep_alive(), on_response = std::move(on_response)](wire::Command&& response) mutable {
        on_response(std::move(response));
      },
      FilterContext::Via::shared);
}

}  // namespace gantry::proxy
