// Keeps Replicas as the API server has them, by a watch of ScaledObjects and one of HPAs. Needs get, list and watch of
// both. Lives on the io_context of its client.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <memory>

#include "kube_api/watch.h"
#include "scaler/replicas.h"

namespace gantry::scaler {

class ReplicaWatch {
 public:
  // Without the API server what it has said is believed for so long.
  static constexpr std::chrono::seconds kStaleAfter{60};

  explicit ReplicaWatch(std::shared_ptr<kube_api::Client> client);

  void start();  // idempotent
  void stop();
  // For a replica that KEDA may never poll. The first wake() calls `start`, which opens all of the scaler's watches.
  void stand_by(std::function<void()> start, std::function<bool()> has_listed) {
    on_wake_ = std::move(start);
    has_listed_ = std::move(has_listed);
  }
  // After stand_by(), it waits briefly for the first lists, so that the first responses are like all later ones.
  boost::asio::awaitable<void> wake();

  // As in Replicas, but empty while a list is stale. The first call starts the watches that it needs, so a scaler
  // without delay targets, dashboard and Events does not contact the API server.
  std::optional<scaling::WorkloadSize> workload_of(const std::string& namespace_, const std::string& name);
  std::optional<scaling::WorkloadSize> workload_by_metric(const std::string& namespace_, std::string_view metric,
                                                          std::string_view selector);
  triggers::Scale scale_of(const std::string& namespace_, const std::string& name);
  std::optional<triggers::Scale> scale_by_metric(const std::string& namespace_, std::string_view metric,
                                                 std::string_view selector);

  std::optional<std::int64_t> formula_threshold(const std::string& namespace_, const std::string& name) const {
    return replicas_->formula_threshold(namespace_, name);
  }
  void set_own_address(std::string address) { replicas_->set_own_address(std::move(address)); }  // before start()

  // Unknown as a whole, with the reason, while one of the two lists is.
  const Replicas& now();

  void put_observed(const std::string& namespace_, const std::string& name, ObjectReplicas replicas) {
    replicas_->put_observed(namespace_, name, std::move(replicas));
  }
  void on_resize(std::function<void(const Resize&)> observer) { replicas_->on_resize(std::move(observer)); }

 private:
  std::shared_ptr<Replicas> replicas_ = std::make_shared<Replicas>();
  kube_api::Watch scaled_objects_, hpas_;
  std::function<void()> on_wake_;
  std::function<bool()> has_listed_;
  std::chrono::steady_clock::time_point listed_by_;
};

}  // namespace gantry::scaler
