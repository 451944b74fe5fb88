#include "triggers/guard_records.h"

#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <span>

#include "scaling/delay/guard/bottleneck.h"

namespace gantry::triggers {
namespace {

constexpr std::int64_t kScalerClockSkewMaxMs = 300'000;
constexpr std::size_t kRecordLabelBytesMax = 100;
constexpr std::size_t kRecordHashBytes = 16;
constexpr std::array kSelectingOptions = {"namespace", "namespaceV2",  "tagFilter",
                                          "sqlFilter", "topicPattern", "backgroundTopics"};

}  // namespace

std::string guard_record_key(const TriggerDefinition& definition, const TriggerInfo& info, std::string_view listener) {
  std::string identity;
  const auto add = [&](std::string_view part) { identity += fmt::format("{}:{}", part.size(), part); };
  const std::string object_namespace = definition.object_namespace.value_or("");
  add(object_namespace);
  add(info.source);
  add(normal_addresses(info.addresses));
  add(info.consumer_group);
  add(fmt::format("{}", fmt::join(info.topics, ",")));
  add(std::to_string(info.delay.consumers_per_replica));
  add(listener);
  for (const std::string name : kSelectingOptions) {
    auto found = definition.metadata.find(name);
    if (found == definition.metadata.end()) found = definition.metadata.find(name + "FromEnv");
    add(found == definition.metadata.end() ? "" : found->second);
  }
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(identity.data()), identity.size(), digest.data());

  std::string label = fmt::format("{}_{}", object_namespace, info.consumer_group).substr(0, kRecordLabelBytesMax);
  std::ranges::replace_if(label, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; }, '_');
  return fmt::format("{}.{:02x}", label, fmt::join(std::span(digest).first(kRecordHashBytes), ""));
}

const scaling::GuardRecord* GuardRecords::find(const std::string& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? nullptr : &found->second;
}

void GuardRecords::keep(const std::string& key, const scaling::GuardRecord& record) {
  records_.insert_or_assign(key, record);
  if (records_.size() <= kRecordsMax) return;
  const auto oldest = std::ranges::min_element(records_, {}, [&](const auto& one) {
    const double age_s = static_cast<double>(record.saved_unix_ms - one.second.saved_unix_ms) / 1'000;
    return std::pair(one.second.has_incident() && age_s <= scaling::kSuggestionKeptSeconds, one.second.saved_unix_ms);
  });
  unsaved_.erase(oldest->first);
  records_.erase(oldest);
}

void GuardRecords::put(const std::string& key, const scaling::GuardRecord& record) {
  unsaved_.insert(key);
  keep(key, record);
}

std::vector<std::string> GuardRecords::load(Stored stored, std::int64_t now_unix_ms) {
  std::vector<std::string> ignored;
  for (const auto& [key, text] : stored) {
    if (stored_ && stored_->contains(key) && stored_->at(key) == text) continue;
    auto record = scaling::decode_guard_record(text);
    if (record && record->saved_unix_ms > now_unix_ms + kScalerClockSkewMaxMs)
      record = fail(Errc::corrupt, "its time is in the future; check the nodes' clocks");
    if (!record) {
      ignored.push_back(fmt::format("the record {} is ignored, because {}", key, record.error().message));
      continue;
    }
    // A scaler that started in an incident, and could not load the record in time, has never seen the group healthy.
    const scaling::GuardRecord* own = find(key);
    const bool knows_less = own == nullptr || (!stored_ && !own->state.calm && record->state.has_limit());
    if (!knows_less && own->saved_unix_ms >= record->saved_unix_ms) continue;
    unsaved_.erase(key);
    keep(key, *record);
  }
  stored_ = std::move(stored);
  return ignored;
}

GuardRecords::Changes GuardRecords::unsaved(std::int64_t now_unix_ms) const {
  Changes changes;
  if (!stored_ || unsaved_.empty()) return changes;
  std::size_t room = kRecordsMax - records_.size();
  for (const auto& [key, text] : *stored_) {
    if (const scaling::GuardRecord* record = find(key)) {
      const double age_s = static_cast<double>(now_unix_ms - record->saved_unix_ms) / 1'000;
      if (age_s > scaling::kSuggestionKeptSeconds) changes[key] = std::nullopt;
    } else if (room > 0 && text.size() <= scaling::kGuardRecordBytesMax) {
      --room;  // A newer release may have written it.
    } else {
      changes[key] = std::nullopt;
    }
  }
  for (const std::string& key : unsaved_) changes[key] = scaling::encode_guard_record(records_.at(key));
  return changes;
}

void GuardRecords::on_saved(const Changes& changes) {
  for (const auto& [key, text] : changes) {
    // The record may have changed again during the write.
    const scaling::GuardRecord* record = find(key);
    if (record != nullptr && text == scaling::encode_guard_record(*record)) unsaved_.erase(key);
  }
}

}  // namespace gantry::triggers
