// Runs a ScaledObject from the scaler's configuration without KEDA, and changes nothing.
//
// KEDA's and the HPA's rules are applied to a count that exists only here. The triggers see the real workload, so that
// count is the size for the real backlog. Lives on the thread of its io_context.
#pragma once

#include <functional>
#include <memory>

#include "autoscaler/scaled_object_runner.h"
#include "kube_api/scale.h"
#include "scaler/handlers/handlers.h"
#include "scaler/observe/comparison.h"

namespace gantry::scaler {

// The triggers of `object` that this scaler serves, as one ScaledObject. Errors: invalid_argument, with file and line.
struct ObservedObject {
  kube::ScaledObject object;
  scaling::ScaledObjectSpec spec;
  std::vector<std::string> skipped;  // the types of the other triggers
};
Result<ObservedObject> to_observed(kube::ScaledObject object, const triggers::SourceTable& sources);

class Observer : public std::enable_shared_from_this<Observer> {
 public:
  using Publish = std::function<void(const kube::ObjectMeta&, ObjectReplicas)>;

  // `api_server` may be null; the real size is then unknown.
  Observer(ObservedObject observed, std::shared_ptr<Questions> questions,
           const std::shared_ptr<kube_api::Client>& api_server, Publish publish);

  void start(boost::asio::io_context& io);
  void stop();  // `publish` is not called after it

  const kube::ObjectMeta& metadata() const { return observed_.object.metadata; }
  const SizeComparison& comparison() const { return comparison_; }

 private:
  static boost::asio::awaitable<scaling::TriggerReading> read_trigger(std::shared_ptr<Observer> self,
                                                                      std::size_t index);
  void compare();

  ObservedObject observed_;
  std::shared_ptr<Questions> questions_;
  std::optional<kube_api::ScaleReader> scale_;
  Publish publish_;
  std::shared_ptr<autoscaler::ScaledObjectRunner> runner_;  // null unless it runs
  Result<std::int32_t> real_ = fail(Errc::unavailable, "no access to the Kubernetes API");
  std::optional<std::int32_t> chosen_;  // empty before the first reading
  std::vector<scaling::TriggerReading> readings_;
  SizeComparison comparison_;
};

// The metrics gantry_scaler_observed_*.
std::string observed_series(const std::vector<std::shared_ptr<Observer>>& observers);

}  // namespace gantry::scaler
