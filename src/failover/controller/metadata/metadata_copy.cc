// The part of metadata_transfer.h that writes to a broker.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "controller/metadata/metadata_transfer.h"

namespace gantry::controller {

namespace {

constexpr std::size_t kWritesInFlightMax = 32;
// An offset changes only the broker's memory, and those of all busy groups are written while sends are rejected.
constexpr std::size_t kOffsetsInFlightMax = 512;
// A broker saves its table and registers with the name servers for each request, so many topics go in lists.
constexpr std::size_t kTopicListMin = 8;
constexpr std::size_t kTopicListMax = 500;
constexpr std::size_t kResetChecksMax = 50'000;

// Writes of one stage may be in flight together. A broker can lose a group's first offsets of a topic if they arrive
// together, so that of the first queue goes ahead.
std::pair<MetadataTable, bool> write_stage(const MetadataGap& gap) {
  return {gap.key.table,
          gap.key.table == MetadataTable::consumer_offsets && gap.present.is_null() && gap.key.index != "0"};
}

bool is_offset_write(const MetadataGap& gap) {
  return gap.key.table == MetadataTable::consumer_offsets && !gap.wanted.is_null();
}

struct GapsWritten {
  std::vector<MetadataGap> refused;
  std::string refusal;              // The first one.
  std::vector<MetadataKey> resets;  // The offsets that the broker ignored, because it remembers a reset.
  std::optional<Error> error;       // A request had no response.
};

// Sends the requests that close some gaps, in the order that a broker needs. Without gaps, it ends from within.
class GapWriter : public std::enable_shared_from_this<GapWriter> {
 public:
  using Done = std::function<void(const GapsWritten&)>;

  GapWriter(BrokerCall call, std::string address, std::vector<MetadataGap> gaps, Done done)
      : call_(std::move(call)), address_(std::move(address)), gaps_(std::move(gaps)), done_(std::move(done)) {}

  void start() {
    std::ranges::stable_sort(gaps_, {}, write_stage);
    const auto is_new_topic = [](const MetadataGap& gap) {
      return gap.key.table == MetadataTable::topics && gap.present.is_null();
    };
    new_topics_ = gaps_.size() - std::ranges::stable_partition(gaps_, is_new_topic).size();
    create_topics();
  }

 private:
  // If a list is refused, as it is before RocketMQ 5.3, its topics are created one by one.
  void create_topics() {
    const std::size_t count = std::min(new_topics_ - next_, kTopicListMax);
    if (count < kTopicListMin) return write();
    call_(address_, request_to_create_topics(std::span(gaps_).subspan(next_, count)), kMetadataTimeoutMs,
          [self = shared_from_this(), count](const Result<wire::Command>& response) {
            if (!response) self->result_.error = response.error();
            if (!succeeded(response)) return self->write();
            self->next_ += count;
            self->create_topics();
          });
  }

  // A stage begins only when the one before it is complete.
  void write() {
    while (!result_.error && next_ < gaps_.size()) {
      const MetadataGap& gap = gaps_[next_];
      if (in_flight_ >= (is_offset_write(gap) ? kOffsetsInFlightMax : kWritesInFlightMax)) break;
      if (in_flight_ > 0 && write_stage(gap) != write_stage(gaps_[next_ - 1])) break;
      ++next_;
      if (denied_.contains(gap.key.table)) {
        result_.refused.push_back(gap);
        continue;
      }
      ++in_flight_;
      call_(address_, request_to_close(gap), kMetadataTimeoutMs,
            [self = shared_from_this(), &gap](const Result<wire::Command>& response) { self->written(gap, response); });
    }
    if (in_flight_ == 0) done_(result_);
  }

  void written(const MetadataGap& gap, const Result<wire::Command>& response) {
    --in_flight_;
    if (!response) {
      result_.error = response.error();
    } else if (!succeeded(response)) {
      result_.refused.push_back(gap);
      if (result_.refusal.empty()) result_.refusal = problem_of(response);
      if (response->code == wire::response_code::kNoPermission) denied_.insert(gap.key.table);
    } else if (response->remark.contains("previously reset")) {
      result_.resets.push_back(gap.key);
    }
    write();
  }

  BrokerCall call_;
  std::string address_;
  std::vector<MetadataGap> gaps_;  // Beginning with the topics that the broker lacks.
  Done done_;
  std::size_t new_topics_ = 0;
  std::size_t next_ = 0;
  std::size_t in_flight_ = 0;
  std::set<MetadataTable> denied_;
  GapsWritten result_;
};

// Each step begins the next, in the order in which they are written. Nothing is removed before everything is added.
class MetadataCopier : public std::enable_shared_from_this<MetadataCopier> {
 public:
  using Done = std::function<void(const Result<MetadataCopied>&)>;

  MetadataCopier(const BrokerCall& call, MetadataCopy copy, Done done)
      : lasting_call_(call),
        call_(copy.owner ? while_alive(call, *copy.owner) : call),
        copy_(std::move(copy)),
        done_(std::move(done)) {}

  void start() {
    read_metadata(call_, copy_.target_address, kMetadataRequests,
                  [self = shared_from_this()](const Result<MetadataPtr>& target) {
                    if (!target) return self->done_(std::unexpected(target.error()));
                    self->result_.target = *target;
                    self->close_gaps();
                  });
  }

 private:
  // No request removes one offset or a remembered reset, so their group is removed, and written again.
  struct Rebuild {
    std::vector<MetadataGap> surplus;
    std::vector<MetadataGap> entries;
  };

  void write(const BrokerCall& call, std::vector<MetadataGap> gaps, GapWriter::Done then) {
    auto done = [self = shared_from_this(), then = std::move(then)](const GapsWritten& written) { then(written); };
    std::make_shared<GapWriter>(call, copy_.target_address, std::move(gaps), std::move(done))->start();
  }

  // Returns false if the copy has ended.
  bool record(const GapsWritten& written) {
    result_.left.insert(result_.left.end(), written.refused.begin(), written.refused.end());
    if (result_.refusal.empty()) result_.refusal = written.refusal;
    if (written.error) done_(std::unexpected(*written.error));
    return !written.error;
  }

  void close_gaps() {
    std::vector<MetadataGap> writable;
    for (MetadataGap& gap : metadata_gaps(*copy_.source, *result_.target, copy_.system)) {
      if (copy_.target_serves && has_reached(*result_.target, gap)) continue;
      (gap.writable ? writable : result_.left).push_back(std::move(gap));
    }
    write(call_, std::move(writable), [this](const GapsWritten& written) {
      if (!record(written)) return;
      if (copy_.target_serves) return done_(result_);
      copy_.finds_resets ? find_resets() : remove_surplus();
    });
  }

  // A reset usually covers all queues of a topic, so the first queues are checked first.
  void find_resets() {
    std::vector<MetadataGap> offsets;
    for (const auto& [key, offset] : copy_.source->entries) {
      if (key.table == MetadataTable::consumer_offsets && offset.is_int64() &&
          is_used_by_application(key, *copy_.source, copy_.system))
        offsets.push_back({.key = key, .wanted = offset, .present = offset});
    }
    std::ranges::partition(offsets, [](const MetadataGap& gap) { return gap.key.index == "0"; });
    offsets.resize(std::min(offsets.size(), kResetChecksMax));
    write(call_, std::move(offsets), [this](const GapsWritten& written) {
      if (written.error) return done_(std::unexpected(*written.error));
      for (const MetadataKey& key : written.resets)
        rebuilds_[key.group].surplus.push_back({.key = key, .writable = true, .essential = true});
      remove_surplus();
    });
  }

  void remove_surplus() {
    std::vector<MetadataGap> removals;
    std::set<std::string> deleted_groups;
    for (MetadataGap& gap : metadata_surplus(*copy_.source, *result_.target, copy_.system)) {
      const bool is_offset = gap.key.table == MetadataTable::consumer_offsets;
      const std::string group = gap.key.group;
      if (!gap.writable) {
        result_.left.push_back(std::move(gap));
      } else if (is_offset && copy_.source->entries.contains({.table = MetadataTable::groups, .group = group})) {
        rebuilds_[group].surplus.push_back(std::move(gap));
      } else if (!is_offset || deleted_groups.insert(group).second) {
        removals.push_back(std::move(gap));
      }
    }
    write(call_, std::move(removals), [this](const GapsWritten& written) {
      if (record(written)) plan_rebuilds();
    });
  }

  void plan_rebuilds() {
    if (rebuilds_.empty()) return done_(result_);
    for (MetadataGap& gap : metadata_gaps(*copy_.source, {}, copy_.system)) {
      const auto rebuild = rebuilds_.find(gap.key.group);
      if (rebuild != rebuilds_.end() && gap.writable && gap.key.table != MetadataTable::request_modes)
        rebuild->second.entries.push_back(std::move(gap));
    }
    rebuild_next_group();
  }

  void rebuild_next_group() {
    if (rebuilds_.empty()) return done_(result_);
    const Rebuild& group = rebuilds_.begin()->second;
    write(lasting_call_, {group.surplus.front()}, [this, &group](GapsWritten removal) {
      if (!removal.refused.empty()) {
        removal.refused = group.surplus;
        return end_rebuild(removal);
      }
      // A removal without a response may have taken effect too.
      write(lasting_call_, group.entries, [this, error = removal.error](GapsWritten restored) {
        if (error) restored.error = error;
        end_rebuild(restored);
      });
    });
  }

  void end_rebuild(const GapsWritten& written) {
    if (copy_.owner && copy_.owner->expired()) return;
    rebuilds_.erase(rebuilds_.begin());
    if (record(written)) rebuild_next_group();
  }

  BrokerCall lasting_call_;
  BrokerCall call_;  // Its responses end with the owner.
  MetadataCopy copy_;
  Done done_;
  std::map<std::string, Rebuild> rebuilds_;  // By group.
  MetadataCopied result_;
};

}  // namespace

void copy_metadata(const BrokerCall& call, MetadataCopy copy, std::function<void(const Result<MetadataCopied>&)> done) {
  std::make_shared<MetadataCopier>(call, std::move(copy), std::move(done))->start();
}

}  // namespace gantry::controller
