// Decides which queued request for a report is sent next, and through which broker. Groups take turns, so a large or
// stalled group delays another by one request at a time. Requests that can wait give way, or the frequent readings of
// small groups would leave a large one too few turns. It has no clock and no sockets.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "rocketmq/report_gate.h"

namespace gantry::rocketmq {

class ReportTurns {
 public:
  using Id = std::uint64_t;

  struct Target {
    std::string group;                 // Its requests are sent as they are due, as far as their processes are free.
    std::vector<std::string> brokers;  // The addresses that reach the member; at least one.
    std::string process;               // That responds.
    ReportGate::Retry retry = ReportGate::Retry::after_suspension;
    bool is_urgent = false;     // A lag depends on it. Together, such groups get three turns of four.
    ReportGate::Time due_at{};  // Until then, an urgent request gives way to those that are due.
  };
  struct Turn {
    Id id = 0;
    std::optional<std::string> broker;  // Empty if the process is suspended, so that the request must not be sent.
  };

  void add(Id id, const Target& target);
  // Returns false if the request is not queued.
  bool remove(Id id);
  bool empty() const { return places_.empty(); }

  // Takes a request of the group that has waited longest, among those that `gate` admits now.
  std::optional<Turn> next(ReportGate& gate, ReportGate::Time now);
  // Of the brokers with a free place, the one whose last response came soonest is used.
  void on_response(const std::string& broker, ReportGate::Time::duration round_trip);
  // A lost node freezes several members of a group, and each would take a place for 10 s. For half a minute, that group
  // gets only the places that no other can use.
  void on_timeout(const std::string& group, ReportGate::Time now);

 private:
  struct Broker {
    std::size_t queued = 0;
    ReportGate::Time::duration round_trip{};
    bool is_full = false;  // Within one call of next().
  };
  using Brokers = std::map<std::string, Broker>;
  struct Queued {
    Id id = 0;
    std::vector<Brokers::iterator> brokers;
    std::string process;
    ReportGate::Retry retry = ReportGate::Retry::after_suspension;
    ReportGate::Time due_at{};
  };
  struct Group {
    std::string name;
    std::list<Queued> queue;
    bool is_urgent = false;
  };
  enum class Rank { urgent, early, ordinary, timed_out };
  struct Place {
    std::list<Group>::iterator group;
    std::list<Queued>::iterator request;
  };

  std::optional<Turn> admit(Queued& request, ReportGate& gate, ReportGate::Time now,
                            std::set<std::string_view>& busy_processes);

  Rank rank_of(const Group& group, ReportGate::Time now) const;
  std::optional<Turn> next_among(Rank rank, ReportGate& gate, ReportGate::Time now);

  Brokers brokers_;
  std::uint64_t turns_ = 0;
  std::list<Group> rotation_;  // The first has waited longest.
  std::map<std::string, std::list<Group>::iterator> groups_;
  std::map<Id, Place> places_;
  std::map<std::string, ReportGate::Time> last_until_;  // The groups that have timed out.
};

}  // namespace gantry::rocketmq
