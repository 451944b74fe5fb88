// Estimates how many of a broker's new messages match a group's filter, from a few windows of each queue. Pure.
//
// Another tag's burst fills the middle of a range, and leaves the group's own messages at its ends. The ends are therefore
// counted, and only the middle is extrapolated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace gantry::lag {

struct NewMessages {
  std::int64_t begin = 0, end = 0;  // Offsets in one queue; not empty.
};

struct SampleWindow {
  std::size_t queue = 0;  // An index of the ranges.
  std::int64_t begin = 0, end = 0;
  bool is_middle = false;
  std::optional<double> share{};  // Of its messages that match. The caller fills it in, unless the request fails.
};

class ArrivalSample {
 public:
  // It reads up to `messages_max` in each of up to `queues_max`. `turn` selects the queues and the places in them.
  ArrivalSample(std::vector<NewMessages> ranges, std::size_t queues_max, std::int64_t messages_max, std::size_t turn);

  std::vector<SampleWindow>& windows() { return windows_; }

  // The matches in each range; empty if the windows were not read. `expected` is their sum by other evidence, such as the
  // group's deliveries. It decides where the windows leave room for chance.
  std::vector<double> matches(std::optional<double> expected) const;

 private:
  std::int64_t middle_of(const NewMessages& range) const;

  std::vector<NewMessages> ranges_;
  std::int64_t messages_max_;
  std::vector<SampleWindow> windows_;
};

}  // namespace gantry::lag
