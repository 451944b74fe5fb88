#include "controller/metadata/metadata_transfer.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/parse_number.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kMetadataTimeoutMs = 5'000;
constexpr std::size_t kWritesInFlightMax = 32;
// A broker saves its table and registers with the name servers for each request, so many topics go in lists.
constexpr std::size_t kTopicListMin = 8;
constexpr std::size_t kTopicListMax = 500;

constexpr std::size_t kResetChecksMax = 50'000;
constexpr int kRemovalRoundsMax = 3;

// Reads the tables of one request, page by page if the broker can. Other brokers ignore the fields and send everything.
class TableReader : public std::enable_shared_from_this<TableReader> {
 public:
  using Done = std::function<void(Result<BrokerMetadata>)>;

  TableReader(BrokerCall call, std::string address, std::int32_t code, Done done)
      : call_(std::move(call)), address_(std::move(address)), code_(code), done_(std::move(done)) {}

  void read_page() {
    wire::Command request = wire::make_request(code_);
    if (std::ranges::count(kDefinitionRequests, code_) > 0) {
      request.fields.add(reads_topics() ? "topicSeq" : "groupSeq", std::to_string(rows_));
      request.fields.add(reads_topics() ? "maxTopicNum" : "maxGroupNum", std::to_string(kPageRows));
      request.fields.add("dataVersion", version_);
    }
    call_(address_, std::move(request), kMetadataTimeoutMs,
          std::bind_front(&TableReader::add_page, shared_from_this()));
  }

 private:
  static constexpr int kPageRows = 2'000;
  static constexpr int kPagesMax = 500;  // The reading then fails.

  bool reads_topics() const { return code_ == wire::request_code::kGetAllTopicConfig; }

  void add_page(const Result<wire::Command>& response) {
    if (!response) return done_(std::unexpected(response.error()));
    BrokerMetadata part;
    const MetadataPage page = add_metadata(part, code_, *response);
    if (!part.unknown.empty()) return done_(std::move(part));
    if (++pages_ > kPagesMax)
      return done_(fail(Errc::resource_exhausted, "a table did not end within {} pages", kPagesMax));
    if (std::exchange(version_, page.version) != page.version && rows_ > 0) {  // The rows have moved.
      tables_ = {};
      rows_ = 0;
      return read_page();
    }
    tables_.entries.merge(part.entries);
    rows_ += page.rows;
    const auto total =
        parse_number<std::size_t>(response->fields.get(reads_topics() ? "totalTopicNum" : "totalGroupNum"));
    if (rows_ < total.value_or(0)) return read_page();
    done_(std::move(tables_));
  }

  BrokerCall call_;
  std::string address_;
  std::int32_t code_;
  Done done_;
  BrokerMetadata tables_;
  std::string version_;
  std::size_t rows_ = 0;
  int pages_ = 0;
};

// One request removes all surplus entries that have this key.
MetadataKey removal_key(const MetadataKey& key) {
  return key.table == MetadataTable::consumer_offsets ? MetadataKey{.table = key.table, .group = key.group} : key;
}

// Writes of one stage may be in flight together. A broker can lose a group's first offsets of a topic if they arrive
// together, so that of the first queue goes ahead.
std::pair<MetadataTable, bool> write_stage(const MetadataGap& gap) {
  return {gap.key.table,
          gap.key.table == MetadataTable::consumer_offsets && gap.present.is_null() && gap.key.index != "0"};
}

class MetadataCopier : public std::enable_shared_from_this<MetadataCopier> {
 public:
  using Done = std::function<void(const Result<MetadataCopied>&)>;

  MetadataCopier(BrokerCall call, MetadataCopy copy, Done done)
      : call_(std::move(call)), copy_(std::move(copy)), done_(std::move(done)) {}

  void start() {
    read_metadata(call_, copy_.target_address, kMetadataRequests,
                  [self = shared_from_this()](const Result<MetadataPtr>& target) {
                    if (!target) return self->done_(std::unexpected(target.error()));
                    self->plan(*target);
                  });
  }

 private:
  void plan(const MetadataPtr& target) {
    result_.target = target;
    result_.left.clear();
    gaps_.clear();
    next_ = 0;
    std::vector<MetadataGap> surplus;
    if (!copy_.target_serves) surplus = metadata_surplus(*copy_.source, *target, copy_.system);
    for (const MetadataKey& key : resets_) surplus.push_back({.key = key, .writable = true, .essential = true});
    std::vector<MetadataGap> removals;
    for (MetadataGap& gap : surplus) {
      const MetadataKey key = removal_key(gap.key);
      if (gap.writable && removal_rounds_ < kRemovalRoundsMax && removed_.try_emplace(key, false).second) {
        removals.push_back(std::move(gap));
      } else if (!removed_.contains(key) || !removed_.at(key)) {
        result_.left.push_back(std::move(gap));
      }
    }
    if (removals.empty()) return plan_writes(target);
    remove(std::move(removals));
  }

  // A removal takes other entries with it, so the target is read again.
  void remove(std::vector<MetadataGap> removals) {
    ++removal_rounds_;
    send_each(
        std::move(removals),
        [this](const MetadataKey& key, const wire::Command& response) {
          removed_[removal_key(key)] = succeeded(response);
          if (!succeeded(response) && result_.refusal.empty()) result_.refusal = problem_of(response);
        },
        [this] { start(); });
  }

  // A reset usually covers all queues of a topic, so the first queues are checked first.
  void find_resets() {
    std::vector<MetadataGap> offsets;
    for (const auto& [key, offset] : copy_.source->entries) {
      if (key.table == MetadataTable::consumer_offsets && offset.is_int64() &&
          is_used_by_application(key, *copy_.source, copy_.system))
        offsets.push_back({.key = key, .wanted = offset});
    }
    std::ranges::partition(offsets, [](const MetadataGap& gap) { return gap.key.index == "0"; });
    offsets.resize(std::min(offsets.size(), kResetChecksMax));
    send_each(
        std::move(offsets),
        [this](const MetadataKey& key, const wire::Command& response) {
          if (succeeded(response) && response.remark.contains("previously reset")) resets_.push_back(key);
        },
        [this] { resets_.empty() ? done_(result_) : start(); });
  }

  void send_each(std::vector<MetadataGap> gaps,
                 std::function<void(const MetadataKey&, const wire::Command&)> on_response, TaskDone then) {
    const std::size_t count = gaps.size();
    auto send = [this, gaps = std::move(gaps), on_response = std::move(on_response)](std::size_t index,
                                                                                     const TaskDone& sent) {
      if (error_) return sent();
      call_(copy_.target_address, request_to_close(gaps[index]), kMetadataTimeoutMs,
            [this, on_response, sent, key = gaps[index].key](const Result<wire::Command>& response) {
              if (response) {
                on_response(key, *response);
              } else {
                error_ = response.error();
              }
              sent();
            });
    };
    for_each_index(count, kWritesInFlightMax, std::move(send), [self = shared_from_this(), then = std::move(then)] {
      if (self->error_) return self->done_(std::unexpected(*self->error_));
      then();
    });
  }

  void plan_writes(const MetadataPtr& target) {
    for (MetadataGap& gap : metadata_gaps(*copy_.source, *target, copy_.system)) {
      if (copy_.target_serves && has_reached(*target, gap)) continue;
      (gap.writable ? gaps_ : result_.left).push_back(std::move(gap));
    }
    std::ranges::stable_sort(gaps_, {}, write_stage);
    const auto is_new_topic = [](const MetadataGap& gap) {
      return gap.key.table == MetadataTable::topics && gap.present.is_null();
    };
    const auto others = std::ranges::stable_partition(gaps_, is_new_topic);
    new_topics_ = gaps_.size() - others.size();
    create_topics();
  }

  // If a list is refused, as it is before RocketMQ 5.3, its topics are created one by one.
  void create_topics() {
    const std::size_t count = std::min(new_topics_ - next_, kTopicListMax);
    if (count < kTopicListMin) return write();
    call_(copy_.target_address, request_to_create_topics(std::span(gaps_).subspan(next_, count)), kMetadataTimeoutMs,
          [self = shared_from_this(), count](const Result<wire::Command>& response) {
            if (!response) return self->done_(std::unexpected(response.error()));
            if (!succeeded(response)) return self->write();
            self->next_ += count;
            self->create_topics();
          });
  }

  // A stage begins only when the one before it is complete.
  void write() {
    while (!error_ && next_ < gaps_.size() && in_flight_ < kWritesInFlightMax) {
      const MetadataGap& gap = gaps_[next_];
      if (in_flight_ > 0 && write_stage(gap) != write_stage(gaps_[next_ - 1])) break;
      const std::size_t index = next_++;
      if (denied_.contains(gap.key.table)) {
        result_.left.push_back(gap);
        continue;
      }
      ++in_flight_;
      call_(copy_.target_address, request_to_close(gap), kMetadataTimeoutMs,
            [self = shared_from_this(), index](const Result<wire::Command>& response) {
              self->written(index, response);
            });
    }
    if (in_flight_ > 0) return;
    if (error_) return done_(std::unexpected(*error_));
    if (std::exchange(copy_.finds_resets, false)) return find_resets();
    done_(result_);
  }

  void written(std::size_t index, const Result<wire::Command>& response) {
    --in_flight_;
    if (!response) {
      error_ = response.error();
    } else if (!succeeded(response)) {
      result_.left.push_back(gaps_[index]);
      if (result_.refusal.empty()) result_.refusal = problem_of(response);
      if (response->code == wire::response_code::kNoPermission) denied_.insert(gaps_[index].key.table);
    }
    write();
  }

  BrokerCall call_;
  MetadataCopy copy_;
  Done done_;
  std::vector<MetadataGap> gaps_;  // The writable ones, beginning with the topics that the target lacks.
  std::size_t new_topics_ = 0;
  std::size_t next_ = 0;
  std::size_t in_flight_ = 0;
  std::set<MetadataTable> denied_;
  std::vector<MetadataKey> resets_;
  std::map<MetadataKey, bool> removed_;  // By removal key, whether the request succeeded. None is sent twice.
  int removal_rounds_ = 0;
  std::optional<Error> error_;
  MetadataCopied result_;
};

}  // namespace

void read_metadata(const BrokerCall& call, const std::string& address, std::span<const std::int32_t> requests,
                   std::function<void(const Result<MetadataPtr>&)> done) {
  struct Reading {
    std::function<void(const Result<MetadataPtr>&)> done;
    std::size_t awaited = 0;
    BrokerMetadata metadata{};
    std::optional<Error> error{};
  };
  const auto reading = std::make_shared<Reading>(Reading{.done = std::move(done), .awaited = requests.size()});
  for (const std::int32_t code : requests) {
    const auto add = [reading](Result<BrokerMetadata> tables) {
      if (tables) {
        reading->metadata.entries.merge(tables->entries);
        reading->metadata.unknown.merge(tables->unknown);
      } else {
        reading->error = tables.error();
      }
      if (--reading->awaited > 0) return;
      if (reading->error) return reading->done(std::unexpected(*reading->error));
      reading->done(std::make_shared<const BrokerMetadata>(std::move(reading->metadata)));
    };
    std::make_shared<TableReader>(call, address, code, add)->read_page();
  }
}

void copy_metadata(const BrokerCall& call, MetadataCopy copy, std::function<void(const Result<MetadataCopied>&)> done) {
  std::make_shared<MetadataCopier>(call, std::move(copy), std::move(done))->start();
}

}  // namespace gantry::controller
