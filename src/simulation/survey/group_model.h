// What a history shows of a group's work: the members' rate, their slow spells and the messages' waits. The model is
// checked against the history before anything is predicted from it.
#pragma once

#include "survey/estimate.h"
#include "survey/history.h"

namespace gantry::survey {

inline constexpr double kReplayErrorMax = 0.05;  // between the replayed late share and the recorded one

// Each list has a value for every step of the grid.
struct GroupModel {
  Values members;  // NaN for a step that the series do not cover
  Values arrived;  // messages, without those that the members skipped
  Values work;     // the same, but with more for the messages of a topic that costs more
  Values speeds;   // of the members, below 1 in a slow spell
  Values late;     // messages, as recorded
  std::vector<bool> has_skipped;
  std::optional<Skew> skew;
  double commit_interval_s = 0;
  ProvenRate rate;
  bool counts_batches = false;   // as GroupModels::with_batches does
  bool decides_lateness = true;  // not if another model counts batches
};

// What a history shows of a group as it ran. It needs no model.
struct GroupRecord {
  Values members;  // as in GroupModel
  Values late;
  std::vector<std::string> notes;
};

struct GroupModels {
  GroupRecord record;                // empty unless the result has its real usage
  std::optional<GroupModel> proven;  // empty: the result has the reason
  // Offsets cannot tell a short batch from messages that a filter skipped. If messages repeatedly passed faster than
  // proven, `proven` takes them for skipped, and this model takes them for work of members that are that fast.
  std::optional<GroupModel> with_batches;
};

// Fills in what `result` says of the group as it ran.
GroupModels models_of(const GroupHistory& history, const Assumptions& assumptions, GroupResult& result);

}  // namespace gantry::survey
