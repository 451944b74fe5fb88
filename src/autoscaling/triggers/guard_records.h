// The latest guard record of each consumer group, and what must be written to bring a stored copy up to date. Pure.
//
// Readings use only this object, so they never wait for the storage, and work without one.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scaling/delay/guard/guard_record.h"
#include "triggers/definition.h"

namespace gantry::triggers {

// Names what a trigger reads: its cluster, group, topics and filter. An edit of the target or of a threshold keeps it.
// It is a valid key of a ConfigMap, and part of the stored format. `listener` names a part of the group, or is empty.
std::string guard_record_key(const TriggerDefinition& definition, const TriggerInfo& info, std::string_view listener);

class GuardRecords {
 public:
  // They fit a ConfigMap's 1 MiB. Then the oldest is dropped, and those of the last day's incidents go last.
  static constexpr std::size_t kRecordsMax = 800;

  using Stored = std::map<std::string, std::string>;
  using Changes = std::map<std::string, std::optional<std::string>>;  // An empty value removes the key.

  const scaling::GuardRecord* find(const std::string& key) const;  // null if there is none; valid until a change
  void put(const std::string& key, const scaling::GuardRecord& record);

  // Takes the whole stored copy, whenever it changes. Returns a sentence for each record that is newly ignored.
  std::vector<std::string> load(Stored stored, std::int64_t now_unix_ms);
  // Empty until the first load(), and while no record is new. Old records are removed only along with a new one.
  Changes unsaved(std::int64_t now_unix_ms) const;
  void on_saved(const Changes& changes);

 private:
  void keep(const std::string& key, const scaling::GuardRecord& record);

  std::map<std::string, scaling::GuardRecord> records_;
  std::set<std::string> unsaved_;  // keys of records_
  std::optional<Stored> stored_;
};

}  // namespace gantry::triggers
