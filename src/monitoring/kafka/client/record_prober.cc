#include "kafka/client/record_prober.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "kafka/client/admin_responses.h"
#include "kafka/client/handle_closer.h"

extern "C" void gantry_release_topic(rd_kafka_topic_t* topic);  // See cmake/librdkafka/release_topic.c.

namespace gantry::kafka {
namespace {

constexpr std::size_t kPartitionsPerRound = 100;
constexpr std::size_t kFetchBytes = 16'384;  // of each partition
constexpr std::size_t kRecordOverheadBytes = 16;
constexpr std::size_t kOpenPartitionsMax = 200;  // beside those of the topics that a round needs
constexpr std::size_t kOpenPartitionBytes = 2 << 10;
constexpr std::size_t kFetchedRecordsBytes = 2 << 20;  // an estimate of what a client holds while it fetches
constexpr std::chrono::seconds kFetcherIdleAfter{75};
constexpr std::chrono::milliseconds kMemoryCheckInterval{20};

using FetchRound = std::map<TopicPartition, std::int64_t>;
using FetchedMessage = Owned<rd_kafka_message_t, rd_kafka_message_destroy>;

// A client has one fetch position per partition, so a round starts at each partition's lowest position.
FetchRound take_round(std::set<Position>& positions) {
  FetchRound round;
  for (auto next = positions.begin(); next != positions.end() && round.size() < kPartitionsPerRound;) {
    next = round.emplace(next->partition, next->offset).second ? positions.erase(next) : std::next(next);
  }
  return round;
}

// A round can need two topics of the largest size: the end of one, and the start of the next.
std::size_t fetcher_bytes(const ClusterMetadata& cluster, bool uses_tls) {
  std::size_t all = 0, largest = 0;
  for (const auto& [name, partitions] : cluster.topics) {
    all += partitions.size();
    largest = std::max(largest, partitions.size());
  }
  const std::size_t open = std::min(all, kOpenPartitionsMax + (2 * largest));
  return client_bytes(cluster, uses_tls) + kFetchedRecordsBytes + (open * kOpenPartitionBytes);
}

// Gives `record` to the positions of its partition that the fetch has reached. Returns whether the next one is so near
// that reading on costs less than another fetch, as it does for groups that keep up with the same topic.
bool answer_reached(const TopicPartition& partition, const NextRecord& record, std::size_t record_bytes,
                    std::set<Position>& positions, NextRecords& found) {
  const auto records_per_fetch = static_cast<std::int64_t>(kFetchBytes / (record_bytes + kRecordOverheadBytes));
  for (auto next = positions.lower_bound({partition, 0}); next != positions.end() && next->partition == partition;
       next = positions.erase(next)) {
    if (next->offset > record.offset) return next->offset - record.offset <= records_per_fetch;
    found[*next] = record;
  }
  return false;
}

}  // namespace

// One librdkafka consumer with a fixed isolation level.
class RecordProber::Fetcher {
 public:
  Fetcher(const RecordProber& prober, NextRecord::Kind finds)
      : prober_(prober), context_(prober.context_), finds_(finds) {}
  ~Fetcher() { close(); }

  void close() {
    topics_.clear();
    closer_.close(std::move(handle_));
  }

  void maintain_login() {
    if (handle_ && !handle_->can_log_in()) close();
  }

  NextRecords fetch(std::set<Position> positions, Clock::time_point deadline) {
    NextRecords found;
    while (!positions.empty() && Clock::now() < deadline && !context_.cancelled) {
      FetchRound round = take_round(positions);
      auto outcome = fetch_round(round, positions, found);
      if (!outcome && outcome.error().code == Errc::unavailable) {
        close();  // a new handle knows about added partitions and new leaders
        outcome = fetch_round(round, positions, found);
      }
      if (outcome) continue;
      for (const auto& [partition, offset] : round) found[{partition, offset}] = std::unexpected(outcome.error());
      close();
    }
    return found;
  }

 private:
  Result<void> open() {
    if (!handle_) {
      const char* isolation = finds_ == NextRecord::Kind::committed ? "read_committed" : "read_uncommitted";
      auto handle = Handle::open(context_, {{"bootstrap.servers", prober_.brokers_},
                                            {"isolation.level", isolation},
                                            {"enable.partition.eof", "true"},
                                            {"auto.offset.reset", "error"},
                                            {"auto.commit.enable", "false"},
                                            {"fetch.wait.max.ms", "1"},
                                            {"fetch.error.backoff.ms", "50"},
                                            {"max.partition.fetch.bytes", std::to_string(kFetchBytes)},
                                            {"fetch.max.bytes", "1048576"},
                                            {"queued.max.messages.kbytes", "16384"}});
      if (!handle) return std::unexpected(handle.error());
      handle_ = std::move(*handle);
    }
    return handle_->refresh_token();
  }

  // Moves positions from `round`, and nearby ones from `later`, to `found`. An error applies to what remains in `round`.
  Result<void> fetch_round(FetchRound& round, std::set<Position>& later, NextRecords& found) {
    if (auto opened = open(); !opened) return opened;
    // This also caches the topics' leaders, so opening them needs no request.
    if (auto skipped = skip_unreadable(round, found); !skipped) return skipped;
    release_topics_except(round);
    if (auto opened = open_topics(round); !opened) return opened;
    std::set<TopicPartition> fetching;
    for (const auto& [partition, offset] : round) {
      rd_kafka_consume_start_queue(topics_.at(partition.topic).get(), partition.id, offset, handle_->queue());
      fetching.insert(partition);
    }

    Error failure{Errc::timeout, "the fetch timed out"};
    const auto deadline = Clock::now() + context_.timeouts.request;
    while (!fetching.empty() && Clock::now() < deadline && !context_.cancelled) {
      const FetchedMessage message(rd_kafka_consume_queue(handle_->queue(), kWaitSliceMs));
      if (!message || message->rkt == nullptr) continue;
      const TopicPartition partition{rd_kafka_topic_name(message->rkt), message->partition};
      if (!fetching.contains(partition)) continue;
      if (message->err == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) {
        failure = handle_->error_of(message->err);
        break;
      }
      const auto record = to_next_record(*message);
      if (const auto first = round.extract(partition)) found[{partition, first.mapped()}] = record;
      const bool is_record = message->err == RD_KAFKA_RESP_ERR_NO_ERROR;
      if (is_record && answer_reached(partition, *record, message->key_len + message->len, later, found)) continue;
      stop(partition);
      fetching.erase(partition);
    }
    for (const TopicPartition& partition : fetching) stop(partition);
    discard_prefetched();
    if (!round.empty()) return std::unexpected(failure);
    return {};
  }

  // An open topic costs memory and CPU time for each of its partitions, also for those that are not fetched.
  void release_topics_except(const FetchRound& round) {
    std::size_t open = 0;
    for (const auto& [name, topic] : topics_) {
      const auto known = prober_.cluster_->topics.find(name);
      open += known == prober_.cluster_->topics.end() ? 1 : known->second.size();
    }
    if (open <= kOpenPartitionsMax) return;
    decltype(topics_) needed;
    for (const auto& [partition, offset] : round) needed.insert(topics_.extract(partition.topic));
    for (auto& [name, topic] : std::exchange(topics_, std::move(needed))) gantry_release_topic(topic.release());
  }

  Result<void> open_topics(const FetchRound& round) {
    for (const auto& [partition, offset] : round) {
      auto& topic = topics_[partition.topic];
      if (!topic) topic.reset(rd_kafka_topic_new(handle_->client(), partition.topic.c_str(), nullptr));
      if (!topic) return std::unexpected(handle_->error_of(rd_kafka_last_error()));  // The handle is then closed.
    }
    return {};
  }

  // A fetch beyond the last stable offset would get neither a record nor an end-of-partition event.
  Result<void> skip_unreadable(FetchRound& round, NextRecords& found) {
    std::vector<TopicPartition> partitions;
    for (const auto& entry : round) partitions.push_back(entry.first);
    const auto ends = list_offsets(*handle_, partitions, RD_KAFKA_OFFSET_END, context_.timeouts.request);
    if (!ends) return std::unexpected(ends.error());
    for (const auto& [partition, end] : *ends) {
      const std::int64_t offset = round.at(partition);
      if (!end) return std::unexpected(end.error());
      if (offset < *end) continue;
      found[{partition, offset}] = NextRecord{NextRecord::Kind::none, offset};
      round.erase(partition);
    }
    return {};
  }

  Result<NextRecord> to_next_record(const rd_kafka_message_t& message) const {
    if (message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF) return NextRecord{NextRecord::Kind::none, message.offset};
    if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) return std::unexpected(handle_->error_of(message.err));
    NextRecord record{finds_, message.offset};
    if (const auto timestamp_ms = rd_kafka_message_timestamp(&message, nullptr); timestamp_ms >= 0)
      record.timestamp_ms = timestamp_ms;
    return record;
  }

  void stop(const TopicPartition& partition) { rd_kafka_consume_stop(topics_.at(partition.topic).get(), partition.id); }

  void discard_prefetched() {
    while (auto* message = rd_kafka_consume_queue(handle_->queue(), 0)) rd_kafka_message_destroy(message);
  }

  const RecordProber& prober_;
  ClientContext& context_;
  NextRecord::Kind finds_;
  HandleCloser closer_;
  std::unique_ptr<Handle> handle_;
  std::map<std::string, Owned<rd_kafka_topic_t, rd_kafka_topic_destroy>> topics_;  // destroyed before the handle
};

RecordProber::RecordProber(ClientContext& context)
    : context_(context),
      committed_(std::make_unique<Fetcher>(*this, NextRecord::Kind::committed)),
      uncommitted_(std::make_unique<Fetcher>(*this, NextRecord::Kind::in_open_transaction)) {}

RecordProber::~RecordProber() = default;

void RecordProber::begin(std::shared_ptr<const ClusterMetadata> cluster, ClientMemory::Use use) {
  cluster_ = std::move(cluster);
  use_ = use;
  if (const std::string before = std::exchange(brokers_, cluster_->addresses()); before != brokers_) close();
}

void RecordProber::end() {
  if (fetch_memory_) {
    const bool is_regular = last_needed_at_ && *first_probe_at_ - *last_needed_at_ < kFetcherIdleAfter;
    last_needed_at_ = Clock::now();
    fetch_memory_.reset();
    if (is_regular)
      idle_memory_ =
          ClientMemory::of_process().reserve(ClientMemory::Use::spare, fetcher_bytes(*cluster_, context_.settings.tls));
    if (!idle_memory_) close();
  }
  first_probe_at_.reset();
  cluster_.reset();
}

void RecordProber::close() {
  committed_->close();
  uncommitted_->close();
  idle_memory_.reset();
}

void RecordProber::maintain() {
  if (!idle_memory_) return;
  if (Clock::now() - *last_needed_at_ >= kFetcherIdleAfter || ClientMemory::of_process().is_crowded()) return close();
  if (context_.settings.sasl == Sasl::none) return;
  committed_->maintain_login();
  uncommitted_->maintain_login();
}

// A deferred fetch does not wait, because the next reading requests it again.
bool RecordProber::reserve_memory() {
  if (!first_probe_at_) first_probe_at_ = Clock::now();
  if (idle_memory_) fetch_memory_ = std::move(idle_memory_);
  while (!fetch_memory_) {
    fetch_memory_ = ClientMemory::of_process().reserve(use_, fetcher_bytes(*cluster_, context_.settings.tls));
    const bool may_wait = use_ == ClientMemory::Use::reading && !context_.cancelled &&
                          Clock::now() - *first_probe_at_ < context_.timeouts.connect;
    if (fetch_memory_ || !may_wait) break;
    std::this_thread::sleep_for(kMemoryCheckInterval);
  }
  return fetch_memory_ != nullptr;
}

NextRecords RecordProber::probe(const std::map<Position, std::int64_t>& log_ends,
                                std::chrono::milliseconds time_limit) {
  if (log_ends.empty() || !reserve_memory()) return {};
  const auto deadline = Clock::now() + time_limit;
  std::set<Position> positions;
  for (const auto& entry : log_ends) positions.insert(entry.first);
  NextRecords found = committed_->fetch(std::move(positions), deadline);

  // A fetch that ends before the high watermark has run into an open transaction.
  std::set<Position> blocked;
  for (const auto& [position, record] : found) {
    if (record && record->kind == NextRecord::Kind::none && record->offset < log_ends.at(position))
      blocked.insert({position.partition, record->offset});
  }
  const NextRecords hidden = uncommitted_->fetch(std::move(blocked), deadline);
  for (auto& [position, record] : found) {
    if (!record) continue;
    if (const auto entry = hidden.find({position.partition, record->offset}); entry != hidden.end())
      record = entry->second;
  }
  return found;
}

}  // namespace gantry::kafka
