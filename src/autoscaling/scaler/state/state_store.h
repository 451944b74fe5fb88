// Keeps the guard's records in a ConfigMap, which all replicas of the scaler watch. It works in the background, so no
// reading waits for the API server. Lives on the io_context of its client; create it with std::make_shared.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "kube_api/watch.h"
#include "net/log_limit.h"
#include "net/scope.h"
#include "triggers/guard_records.h"

namespace gantry::scaler {

struct ConfigMapName {
  std::string namespace_name;
  std::string name;
};

// GANTRY_SCALER_STATE, as NAMESPACE/NAME. It is no configuration key, because a chart may run an older image, which
// would reject one.
std::optional<ConfigMapName> state_from_environment();

class StateStore : public std::enable_shared_from_this<StateStore> {
 public:
  static constexpr std::chrono::milliseconds kPauseMin{2'000};   // between two writes
  static constexpr std::chrono::milliseconds kPauseMax{60'000};  // It doubles while they fail.

  StateStore(std::shared_ptr<kube_api::Client> client, const ConfigMapName& where,
             std::shared_ptr<triggers::GuardRecords> records);

  void start();
  void stop();  // idempotent

 private:
  kube_api::WatchOwner watch_owner();
  void load(const boost::json::object& config_map);
  boost::asio::awaitable<void> run();
  boost::asio::awaitable<bool> save();  // false if a write failed

  std::shared_ptr<kube_api::Client> client_;
  ConfigMapName where_;
  std::shared_ptr<triggers::GuardRecords> records_;
  bool is_listed_ = false;  // The last list had the ConfigMap.
  net::LogLimit read_log_limit_{std::chrono::minutes(1)};
  net::LogLimit write_log_limit_{std::chrono::minutes(10)};
  kube_api::Watch watch_;
  net::Scope scope_{client_->io()};
};

}  // namespace gantry::scaler
