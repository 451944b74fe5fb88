// Why a figure of a reading is unknown.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace gantry::lag {

enum class Cause {
  failure,
  delayed_unread,  // A failure that concerns only the delayed messages.
  slave_only,      // A broker has no master, and its slave shows no lag.
  // The rest are normal states of a group.
  never_committed,
  pop_unreported,
  not_at_endpoint,
  members_unlisted,
  broadcasts,
};

// The text is for people. Code decides by the cause.
struct Reason : std::string {
  Reason(std::string text, Cause cause = Cause::failure) : std::string(std::move(text)), cause(cause) {}
  Reason(const char* text) : std::string(text) {}

  Cause cause = Cause::failure;
};
using Reasons = std::vector<Reason>;

inline bool is_normal_state(const Reason& reason) { return reason.cause > Cause::slave_only; }

}  // namespace gantry::lag
