// Limits the GET_CONSUMER_RUNNING_INFO requests in flight. It has no clock, and any thread may call it.
//
// A request occupies one of an Apache broker's 16 admin threads until the client responds, or for 10 s. The same threads
// renew the queue locks of all orderly groups. In the client, it occupies a thread that also delivers pulled messages.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>

namespace gantry::rocketmq {

class ReportGate {
 public:
  using Time = std::chrono::steady_clock::time_point;

  static constexpr int kInFlightMax = 2;                    // At one broker. A process gets one.
  static constexpr std::chrono::seconds kBrokerWait{11};    // Then a broker has given up on the client.
  static constexpr std::chrono::seconds kResponseWait{30};  // For the broker, which can queue the request first.
  static constexpr std::chrono::seconds kStall{4};          // A Java client blocks for 5 s on each missing offset.
  static constexpr std::chrono::minutes kSuspension{10};
  static constexpr std::chrono::seconds kFirstBackoff{20};  // It doubles with each stall, up to kSuspension.

  // When a process that has stalled gets the request.
  enum class Retry { after_suspension, with_backoff };
  enum class Admission {
    granted,
    broker_busy,
    reserved,  // The broker's last place is not for a second process that has stalled.
    process_busy,
    suspended,
  };
  enum class Ending {
    responded,
    client_timed_out,
    lost,  // The connection ended first, so the broker may still be waiting.
  };

  // A granted request counts until finish() is called for its process. Each `queue` that keeps asking gets its
  // turn at a broker, although the one that receives a response always asks first.
  Admission admit(const std::string& broker, const std::string& process, Time now,
                  Retry retry = Retry::after_suspension, const void* queue = nullptr);
  void finish(const std::string& process, Ending ending, Time now);

 private:
  struct Flight {
    std::string broker;
    Time sent_at;
    Time until;
    const void* queue = nullptr;
    bool has_stalled = false;  // Its process, before this request.
  };

  struct Stall {
    Time at;
    std::chrono::seconds backoff{0};
  };

  // A queue that found a broker's places taken.
  struct Claim {
    const void* queue = nullptr;
    Time at;
  };

  bool has_place(const std::string& broker, const void* queue, Time now);
  void record_stall(const std::string& process, Time now);

  std::mutex mutex_;
  std::map<std::string, Flight> flights_;  // By process.
  std::map<std::string, Claim> claims_;    // By broker.
  std::map<std::string, Stall> stalls_;    // The latest of each process.
};

// The process that responds for a member, in all its groups. Members whose IDs have no PID count as one for each host.
std::string responding_process(const std::string& member);

}  // namespace gantry::rocketmq
