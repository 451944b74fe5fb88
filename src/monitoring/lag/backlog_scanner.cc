#include "lag/backlog_scanner.h"

#include <algorithm>
#include <utility>

#include "lag/arrival_sample.h"
#include "lag/match_index.h"
#include "net/clock.h"
#include "queueing/subscription.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/for_each.h"
#include "rocketmq/gather.h"
#include "rocketmq/identity.h"

namespace gantry::lag {

namespace asio = boost::asio;
using std::chrono::steady_clock;

namespace {

constexpr std::int64_t kScanPageMax = 1'024;      // Messages that one request covers.
constexpr std::size_t kScansInFlightMax = 1'024;  // Further queues of a broker count unfiltered.
constexpr std::chrono::minutes kScanKeptFor{10};
constexpr std::chrono::seconds kScanValidatedEvery{10};
constexpr std::chrono::minutes kScanRetryAfterDenial{1};  // Brokers log every denied request.
// Beyond either limit, all scans start again.
constexpr std::size_t kScannedQueuesMax = 100'000;
constexpr std::size_t kScannedMatchesMax = 4'000'000;

// Apache's proxy loses the responses to some pulls when it has hundreds in flight.
asio::awaitable<void> run_scans(asio::io_context& io, std::string address, std::vector<asio::awaitable<bool>> scans) {
  constexpr std::size_t kAtEndpointMax = 8;
  const std::size_t width = rocketmq::split_endpoint(address) ? kAtEndpointMax : scans.size();
  rocketmq::IndexedWork<bool> start = [&](std::size_t index) { return std::move(scans[index]); };
  co_await rocketmq::for_each(io, scans.size(), width, std::move(start));
}

}  // namespace

// What is kept of a queue between readings.
struct BacklogScanner::QueueState {
  MatchIndex index;
  bool index_lacks_tags = false;
  std::optional<rocketmq::PeekedMessage> oldest, first;  // Of the matches, and of the whole backlog.
  std::string failure;                                   // Of the last scan request.
  // The index entry at marker_offset. It changes only if the queue is replaced.
  std::optional<wire::ConsumeQueueData> marker;
  std::int64_t marker_offset = 0;
  std::optional<std::int64_t> last_count;  // Of the last reading without a failure, until it expires.
  std::optional<steady_clock::time_point> failing_since;
  steady_clock::time_point used_at{}, scan_after{}, read_age_after{}, validate_after{};
};

// One queue during one reading.
class BacklogScanner::QueueScan {
 public:
  QueueScan(rocketmq::AdminQueries& admin, const ScanTarget& target, const QueueReading& reading,
            std::shared_ptr<QueueState> state)
      : admin_(admin),
        target_(target),
        queue_{reading.broker, reading.queue_id, target.topic},
        end_(*reading.broker_offset),
        begin_(end_ - *reading.lag),
        ready_from_(end_ - reading.ready.value_or(0)),
        age_ms_(reading.oldest_age_ms),
        state_(std::move(state)) {
    state_->index.set_backlog(begin_, end_);
    state_->used_at = steady_clock::now();
    if (state_->used_at >= state_->scan_after) state_->failure.clear();
  }

  std::int32_t queue_id() const { return queue_.queue_id; }
  const std::string& address() const { return target_.address; }

  bool needs_validation() const { return steady_clock::now() >= state_->validate_after; }

  // A recreated topic has other messages at the same offsets. Discards the scan if the marker has changed, and then
  // moves the marker to the newest message, which is the last to expire.
  asio::awaitable<bool> validate() {
    state_->validate_after = steady_clock::now() + kScanValidatedEvery;
    if (state_->marker && state_->marker_offset < end_) {
      const auto entry = co_await read_entry(state_->marker_offset);
      if (!entry && state_->marker_offset >= begin_) co_return false;
      if (entry && entry != state_->marker) {
        discard_scan();
      } else if (state_->marker_offset == end_ - 1) {
        co_return true;
      }
    } else if (state_->marker) {
      discard_scan();
    }
    const auto newest = co_await read_entry(end_ - 1);
    if (!newest) co_return false;
    state_->marker = newest;
    state_->marker_offset = end_ - 1;
    co_return true;
  }

  bool has_next_page(std::size_t matches_max) const {
    return state_->failure.empty() && state_->index.scanned_to() < end_ && state_->index.size() < matches_max;
  }

  // Empty if `pages` more would finish the scan.
  std::optional<std::int64_t> next_sample(std::size_t pages, std::size_t matches_max) const {
    const MatchIndex& index = state_->index;
    if (!state_->failure.empty() || has_failed_sample_ || index.scanned_to() == begin_) return std::nullopt;
    const bool is_near = end_ - index.scanned_to() <= static_cast<std::int64_t>(pages) * kScanPageMax;
    return is_near && index.size() < matches_max ? std::nullopt : index.next_sample();
  }

  asio::awaitable<bool> sample_at(std::int64_t from) {
    const auto page = co_await read_page(from, MatchIndex::kSampleSize);
    has_failed_sample_ = !page || page->end <= from;
    if (page) state_->index.add_sample(from, page->end, page->matches);
    co_return !has_failed_sample_;
  }

  asio::awaitable<bool> scan_next_page() {
    const std::int64_t from = state_->index.scanned_to();
    const auto page = co_await read_page(from, kScanPageMax);
    if (page && state_->index.add(from, std::min(page->end, end_), page->matches)) co_return true;
    state_->failure = page ? "the broker returned no messages" : page.error().message;
    if (!page) state_->scan_after = retry_time(page.error());
    co_return false;
  }

  // The share of the scanned messages that match, after scan_next_page().
  std::optional<double> matching_share() const {
    const std::int64_t scanned_to = state_->index.scanned_to();
    if (scanned_to <= begin_) return std::nullopt;
    return static_cast<double>(state_->index.size()) / static_cast<double>(scanned_to - begin_);
  }

  // The broker reports the age at the committed offset, so a pull is needed only for a later message.
  bool needs_age() const {
    const auto offset = oldest_offset();
    return offset && !uses_brokers_age() && !knows_age() && steady_clock::now() >= state_->read_age_after;
  }

  asio::awaitable<bool> read_age() { return read_store_time(oldest_offset().value_or(begin_), state_->oldest); }

  // The broker's age of the first message, with that message's timestamp, gives the time by the broker's clock.
  bool needs_clock() const { return needs_age() || (knows_age() && !uses_brokers_age()); }
  bool can_read_clock() const { return age_ms_ > 0 && steady_clock::now() >= state_->read_age_after; }
  asio::awaitable<bool> read_clock() { return read_store_time(begin_, state_->first); }
  std::optional<std::int64_t> broker_time_ms() const {
    if (age_ms_ <= 0 || !state_->first || state_->first->offset != begin_) return std::nullopt;
    return state_->first->store_time_ms + *age_ms_;
  }

  // The time runs from the first failure, so that one timeout is also bridged for a group that is read rarely.
  void remember_count(steady_clock::duration kept_for) {
    if (state_->failure.empty()) {
      state_->last_count = count_from(begin_);
      state_->failing_since.reset();
    } else if (!state_->failing_since) {
      state_->failing_since = steady_clock::now();
    } else if (steady_clock::now() - *state_->failing_since >= kept_for) {
      state_->last_count.reset();
    }
  }

  ScannedBacklog result(bool with_age, std::int64_t now_ms) const {
    ScannedBacklog backlog;
    backlog.lag = count_from(begin_);
    backlog.ready = count_from(ready_from_);
    if (with_age && knows_age() && !uses_brokers_age())
      backlog.oldest_age_ms = std::max<std::int64_t>(0, now_ms - state_->oldest->store_time_ms);
    if (target_.filter.matches_everything()) return backlog;
    const std::int64_t matches = state_->index.count(begin_, std::min(state_->index.scanned_to(), end_));
    backlog.unconfirmed = backlog.lag - matches;
    backlog.is_age_unconfirmed = matches == 0 || !(knows_age() || uses_brokers_age());
    if (state_->index.scanned_to() < end_) {
      backlog.estimate = state_->failure.empty() ? "the filter was applied to a part of the backlog"
                                                 : "the filter could not be applied: " + state_->failure;
    } else if (with_age && backlog.lag > 0 && oldest_offset() != begin_ && !knows_age()) {
      backlog.estimate = "the age includes filtered messages, because the oldest match could not be pulled";
    }
    return backlog;
  }

 private:
  struct Page {
    std::int64_t end = 0;
    std::vector<std::int64_t> matches;
  };

  static steady_clock::time_point retry_time(const Error& error) {
    const bool denied = error.code == Errc::permission_denied || error.code == Errc::unauthenticated;
    return denied ? steady_clock::now() + kScanRetryAfterDenial : steady_clock::time_point{};
  }

  void discard_scan() {
    state_->index = {};
    state_->index.set_backlog(begin_, end_);
    state_->oldest = state_->first = std::nullopt;
    state_->last_count.reset();
  }

  asio::awaitable<bool> read_store_time(std::int64_t offset, std::optional<rocketmq::PeekedMessage>& result) {
    const wire::SubscriptionData everything = queueing::subscribe(target_.topic, "*", 0);
    const auto peeked = co_await admin_.peek(target_.address, queue_, offset, 1, everything);
    if (!peeked) state_->read_age_after = retry_time(peeked.error());
    if (peeked && !peeked->messages.empty()) result = {offset, peeked->messages.front().store_time_ms};
    co_return peeked.has_value();
  }

  asio::awaitable<std::optional<wire::ConsumeQueueData>> read_entry(std::int64_t offset) {
    const auto index = co_await admin_.queue_index(target_.address, queue_, offset, 1);
    if (!index) state_->validate_after = std::max(state_->validate_after, retry_time(index.error()));
    if (!index || index->min_queue_index > offset || index->queue_data.empty()) co_return std::nullopt;
    co_return index->queue_data.front();
  }

  asio::awaitable<Result<Page>> read_page(std::int64_t from, std::int64_t size_max) {
    const auto size = static_cast<std::int32_t>(std::min(size_max, end_ - from));
    const bool has_index = target_.filter.type == MessageFilter::Type::tag && !state_->index_lacks_tags;
    return has_index ? read_index(from, size) : pull_matches(from, size);
  }

  asio::awaitable<Result<Page>> read_index(std::int64_t from, std::int32_t size) {
    const auto index = co_await admin_.queue_index(target_.address, queue_, from, size);
    if (!index && index.error().code == Errc::unimplemented) {
      state_->index_lacks_tags = true;
      co_return co_await pull_matches(from, size);
    }
    if (!index && index.error().code == Errc::not_found) co_return co_await pull_matches(from, size);
    if (!index) co_return std::unexpected(index.error());
    if (index->min_queue_index > from) co_return fail(Errc::unavailable, "messages expired during the scan");
    const auto subscription = queueing::subscribe(target_.topic, target_.filter.expression, 0);
    Page page;
    page.end = from;
    for (const wire::ConsumeQueueData& entry : index->queue_data) {
      // With enableConsumeQueueExt, the index holds a file address in place of the tag's hash.
      if (!std::in_range<std::int32_t>(entry.tags_code)) state_->index_lacks_tags = true;
      if (queueing::matches_code(subscription, entry.tags_code)) page.matches.push_back(page.end);
      ++page.end;
    }
    if (state_->index_lacks_tags) co_return co_await pull_matches(from, size);
    co_return page;
  }

  asio::awaitable<Result<Page>> pull_matches(std::int64_t from, std::int32_t size) {
    wire::SubscriptionData subscription;
    subscription.expression_type = target_.filter.type_name();
    subscription.sub_string = target_.filter.expression;
    const auto peeked = co_await admin_.peek(target_.address, queue_, from, size, subscription);
    if (!peeked) co_return std::unexpected(peeked.error());
    Page page;
    page.end = peeked->next_offset;
    for (const rocketmq::PeekedMessage& message : peeked->messages) {
      // A light queue's messages carry the offsets of their parent topic.
      if (message.offset < from || message.offset >= page.end) {
        co_return fail(Errc::unimplemented, "the broker returned offsets of another queue");
      }
      page.matches.push_back(message.offset);
    }
    co_return page;
  }

  // One timeout must not turn other tags into lag, so the last count stands in. If the failure lasts, or is a denial, the
  // unscanned messages all count: nothing would correct a low estimate.
  std::int64_t count_from(std::int64_t from) const {
    if (state_->failure.empty()) return state_->index.count(from, end_);
    const std::int64_t scanned_to = std::min(std::max(state_->index.scanned_to(), from), end_);
    const std::int64_t known = state_->index.count(from, scanned_to), at_most = known + end_ - scanned_to;
    if (!state_->last_count || steady_clock::now() < state_->scan_after) return at_most;
    return std::min(at_most, std::max(known + 1, *state_->last_count));
  }

  // The first message that matches, or else the first that might.
  std::optional<std::int64_t> oldest_offset() const {
    const std::int64_t offset = state_->index.first_match().value_or(state_->index.scanned_to());
    return offset < end_ ? std::optional(offset) : std::nullopt;
  }

  bool uses_brokers_age() const { return age_ms_ && oldest_offset() == begin_; }
  bool knows_age() const { return state_->oldest && state_->oldest->offset == oldest_offset(); }

  rocketmq::AdminQueries& admin_;
  const ScanTarget& target_;
  rocketmq::MessageQueue queue_;
  std::int64_t end_, begin_, ready_from_;
  std::optional<std::int64_t> age_ms_;  // Of the first message, by the broker.
  bool has_failed_sample_ = false;
  std::shared_ptr<QueueState> state_;
};

bool needs_scan(const FactsByQueue& facts, const MessageFilter& filter, bool with_age) {
  const auto lacks_age = [](const auto& entry) {
    return !entry.second.delay_ms && entry.second.consumer_offset < entry.second.broker_offset;
  };
  return !filter.matches_everything() || (with_age && std::ranges::any_of(facts, lacks_age));
}

asio::awaitable<std::map<std::int32_t, ScannedBacklog>> BacklogScanner::scan(rocketmq::AdminQueries admin,
                                                                             ScanTarget target,
                                                                             std::vector<QueueReading> queues,
                                                                             bool with_age) {
  evict(steady_clock::now());
  std::vector<QueueScan> scans;
  for (const QueueReading& queue : queues) {
    if (queue.lag == 0) queues_.erase({target, queue.queue_id});
    if (queue.lag.value_or(0) == 0 || (target.filter.matches_everything() && queue.oldest_age_ms)) continue;
    auto& state = queues_[{target, queue.queue_id}];
    // A concurrent reading may have seen other offsets, so it keeps its own copy.
    if (state.use_count() > 1) state = std::make_shared<QueueState>(*state);
    if (!state) state = std::make_shared<QueueState>();
    scans.emplace_back(admin, target, queue, state);
  }
  if (!target.filter.matches_everything()) {
    std::vector<asio::awaitable<bool>> validations;
    for (QueueScan& scan : scans) {
      if (scan.needs_validation() && validations.size() < kScansInFlightMax) validations.push_back(scan.validate());
    }
    co_await rocketmq::gather(io_, std::move(validations));
    const auto matches_max = target.filter.type == MessageFilter::Type::sql ? limits_.sql_matches : limits_.tag_matches;
    co_await find_matches(scans, matches_max);
    for (QueueScan& scan : scans) scan.remember_count(limits_.count_kept_for);
  }
  std::int64_t now_ms = 0;
  if (with_age && !scans.empty()) now_ms = co_await read_ages(scans);
  std::map<std::int32_t, ScannedBacklog> results;
  for (const QueueScan& scan : scans) results[scan.queue_id()] = scan.result(with_age, now_ms);
  co_return results;
}

asio::awaitable<std::int64_t> BacklogScanner::read_ages(std::vector<QueueScan>& scans) {
  const auto knows_clock = [](const QueueScan& scan) { return scan.broker_time_ms().has_value(); };
  std::vector<asio::awaitable<bool>> ages;
  if (std::ranges::any_of(scans, &QueueScan::needs_clock) && std::ranges::none_of(scans, knows_clock)) {
    const auto clock = std::ranges::find_if(scans, &QueueScan::can_read_clock);
    if (clock != scans.end()) ages.push_back(clock->read_clock());
  }
  for (QueueScan& scan : scans) {
    if (scan.needs_age() && ages.size() < kScansInFlightMax) ages.push_back(scan.read_age());
  }
  co_await run_scans(io_, scans.front().address(), std::move(ages));
  const auto clock = std::ranges::find_if(scans, knows_clock);
  co_return clock == scans.end() ? net::unix_now_ms() : *clock->broker_time_ms();
}

asio::awaitable<void> BacklogScanner::read_windows(rocketmq::AdminQueries admin, const ScanTarget& target,
                                                   const std::vector<QueueReading>& queues, ArrivalSample& sample) {
  std::vector<std::shared_ptr<QueueState>> states;
  std::vector<QueueScan> scans;
  for (const SampleWindow& window : sample.windows()) {
    states.push_back(std::make_shared<QueueState>());
    states.back()->index_lacks_tags = samples_[target].index_lacks_tags;
    QueueReading queue = queues[window.queue];
    queue.broker_offset = window.end;
    queue.lag = window.end - window.begin;
    scans.emplace_back(admin, target, queue, states.back());
  }
  std::vector<asio::awaitable<bool>> pages;
  pages.reserve(scans.size());
  for (QueueScan& scan : scans) pages.push_back(scan.scan_next_page());
  co_await run_scans(io_, target.address, std::move(pages));

  SampleState& after = samples_[target];
  for (std::size_t i = 0; i < scans.size(); ++i) {
    after.index_lacks_tags = after.index_lacks_tags || states[i]->index_lacks_tags;
    after.sample_after = std::max(after.sample_after, states[i]->scan_after);
    sample.windows()[i].share = scans[i].matching_share();
  }
}

asio::awaitable<std::optional<FilterShare>> BacklogScanner::sample(rocketmq::AdminQueries admin, ScanTarget target,
                                                                   std::vector<QueueReading> queues,
                                                                   double delivery_rate) {
  SampleState& state = samples_[target];  // It is not evicted while it is in use.
  const auto now = steady_clock::now();
  const std::chrono::duration<double> elapsed = now - std::exchange(state.used_at, now);
  std::vector<QueueReading> grown;
  std::vector<NewMessages> ranges;
  for (QueueReading& queue : queues) {
    if (!queue.broker_offset) continue;
    const std::int64_t end = *queue.broker_offset;
    const std::int64_t last_end = std::exchange(state.ends.try_emplace(queue.queue_id, end).first->second, end);
    state.totals.try_emplace(queue.queue_id);
    if (end <= last_end) continue;
    ranges.push_back({last_end, end});
    grown.push_back(std::move(queue));
  }
  if (now < state.sample_after) co_return std::nullopt;
  ArrivalSample sample(ranges, limits_.sampled_queues, limits_.sampled_messages, state.turn++);
  co_await read_windows(admin, target, grown, sample);
  const auto matches =
      sample.matches(delivery_rate > 0 ? std::optional(delivery_rate * elapsed.count()) : std::nullopt);
  if (matches.size() != ranges.size()) co_return std::nullopt;
  FilterShare share;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const auto all = static_cast<double>(ranges[i].end - ranges[i].begin);
    SampledTotals& totals = state.totals[grown[i].queue_id];
    totals = {totals.matching + matches[i], totals.all + all};
    share.matching += matches[i];
    share.all += all;
  }
  share.totals = state.totals;
  co_return share;
}

// Scans in rounds of one request per queue, so that the queues share the budget. A scan that cannot finish takes samples
// first. They get twice the time, because the estimate can be far off without them.
asio::awaitable<void> BacklogScanner::find_matches(std::vector<QueueScan>& scans, std::size_t matches_max) {
  const auto began = steady_clock::now();
  std::size_t budget = std::max(limits_.requests, limits_.requests_per_queue * scans.size());
  for (steady_clock::duration spent{}; spent <= 2 * limits_.time; spent = steady_clock::now() - began) {
    const bool may_scan = spent <= limits_.time;
    std::vector<asio::awaitable<bool>> pages;
    for (QueueScan& scan : scans) {
      if (pages.size() >= std::min(budget, kScansInFlightMax)) break;
      if (const auto offset = scan.next_sample(may_scan ? budget / scans.size() : 0, matches_max)) {
        pages.push_back(scan.sample_at(*offset));
      } else if (may_scan && scan.has_next_page(matches_max)) {
        pages.push_back(scan.scan_next_page());
      }
    }
    if (pages.empty()) break;
    budget -= pages.size();
    co_await run_scans(io_, scans.front().address(), std::move(pages));
  }
}

void BacklogScanner::evict(steady_clock::time_point now) {
  if (now - evicted_at_ < std::chrono::seconds(1)) return;
  evicted_at_ = now;
  std::erase_if(queues_, [&](const auto& entry) { return now - entry.second->used_at > kScanKeptFor; });
  std::erase_if(samples_, [&](const auto& entry) { return now - entry.second.used_at > kScanKeptFor; });
  std::size_t matches = 0;
  for (const auto& [key, state] : queues_) matches += state->index.size();
  if (queues_.size() > kScannedQueuesMax || matches > kScannedMatchesMax) queues_.clear();
}

}  // namespace gantry::lag
