// How one scaled object has fared against a delay target: its waits, its late messages, its cost and its pauses. A
// wait ends when the handler starts, or at the commit if the consumers do not report. Objects with and without a target
// of their own are judged alike. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace gantry::up {

class Scorecard {
 public:
  struct Queue {
    std::string key;
    std::int64_t produced = 0;
    std::int64_t consumed = 0;              // committed
    std::optional<std::int64_t> started{};  // The messages before this offset wait no longer. Empty: unknown.
  };
  struct Reading {
    double t_s = 0;
    std::int32_t replicas = 0;                   // that are wanted
    std::optional<std::vector<Queue>> queues{};  // empty: unknown
    std::string reason{};                        // for the size
    std::optional<std::int32_t> requested{};     // the size that `reason` is for; empty: any
  };

  Scorecard(std::string name, double target_s) : name_(std::move(name)), target_s_(target_s) {}

  // Times must not decrease. Returns a sentence for a change of size, one for its pause once that is known,
  // and one when a message first counts as late although it may be running.
  std::vector<std::string> add(const Reading& reading);

  std::optional<double> wait_s() const { return last_ ? last_->wait_s : std::nullopt; }
  std::string status() const;   // "orders: wait 3 of 20 s, 2 replicas"
  std::string summary() const;  // of the whole run
  // `with_timeline` adds the replicas and the wait of each reading in the first hour, and the first changes of size.
  boost::json::object to_json(bool with_timeline) const;

 private:
  struct Arrivals {
    std::deque<std::pair<double, std::int64_t>> unjudged;  // times and end offsets, until they reach the target's age
    std::deque<std::pair<double, std::int64_t>> waiting;   // the same, until they are consumed
    std::int64_t judged = 0;                               // the messages before this offset are counted
    std::int64_t consumed = 0;
    bool is_stalled = false;  // It had waiting messages, and no commit since the last reading.
  };
  // Its pause is the longest time for which a queue was then stalled, and the group was slower than before. A queue
  // that only waits while its consumer works on another one is thus no pause.
  struct Change {
    double t_s = 0;
    std::int32_t from = 0;
    std::int32_t to = 0;
    std::optional<double> rate_before;  // messages a second
    double working_s = 0;               // when the group was last seen without a pause
    std::optional<double> pause_s{};
  };
  struct Moment {
    double t_s = 0;
    std::int32_t replicas = 0;
    std::optional<double> wait_s;
  };

  double follow(double t_s, const Queue& queue);
  std::string reason_for_change(const Reading& reading) const;
  void count_consumed(double t_s);
  std::optional<double> rate_since(std::size_t index) const;
  std::optional<std::string> measure_pause(const Reading& reading, bool is_superseded);
  std::optional<double> late_share() const;
  bool includes_handling() const { return !has_seen_starts_ || late_by_commit_ > 0; }

  std::string name_;
  double target_s_;
  std::map<std::string, Arrivals> queues_;
  std::optional<Moment> last_;
  std::map<std::int32_t, std::string> reasons_;  // the last one for each requested size that may yet come
  std::vector<Moment> timeline_;
  std::optional<double> longest_wait_s_;
  std::deque<std::pair<double, std::int64_t>> consumed_;  // the times and totals of the last readings
  std::optional<Change> measured_;                        // the last change, until its pause is known
  std::vector<Change> changes_;                           // the earlier ones
  std::int64_t change_count_ = 0;
  std::optional<double> longest_pause_s_;
  double replica_seconds_ = 0;
  std::int64_t counted_ = 0;
  std::int64_t late_ = 0;
  std::int64_t late_by_commit_ = 0;  // of those: the ones whose start was unknown
  bool has_seen_starts_ = false;
};

}  // namespace gantry::up
