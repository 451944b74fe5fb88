// Which brokers want each port of --broker-ports. Times are milliseconds on a monotonic clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::proxy {

class PortClaims {
 public:
  using Names = std::set<std::string, std::less<>>;

  // A claim outlasts its broker by this long, because clients may still have the port in their routes.
  static constexpr std::int64_t kRetirementMs = 600'000;

  // These are all brokers that exist now.
  void on_brokers(const Names& brokers, std::int64_t now_ms) {
    for (auto& [port, claims] : ports_) {
      for (auto& [broker, missing_since_ms] : claims) {
        if (!missing_since_ms && !brokers.contains(broker)) missing_since_ms = now_ms;
      }
    }
  }

  struct Outcome {
    std::vector<std::string> rivals;   // The other brokers that want the port.
    std::vector<std::string> retired;  // Those whose claims have just ended.
  };
  Outcome claim(std::uint16_t port, std::string_view broker, std::int64_t now_ms) {
    auto& claims = ports_[port];
    claims[std::string(broker)].reset();
    Outcome outcome;
    for (const auto& [other, missing_since_ms] : claims) {
      const bool is_retired = missing_since_ms && now_ms - *missing_since_ms >= kRetirementMs;
      if (other != broker) (is_retired ? outcome.retired : outcome.rivals).push_back(other);
    }
    for (const std::string& other : outcome.retired) claims.erase(other);
    return outcome;
  }

 private:
  std::map<std::uint16_t, std::map<std::string, std::optional<std::int64_t>>> ports_;
};

}  // namespace gantry::proxy
