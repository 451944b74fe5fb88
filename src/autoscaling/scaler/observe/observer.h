// Reads the triggers and the size of one observed workload, and keeps its prediction. It changes nothing in the
// cluster. Lives on the thread of its io_context.
#pragma once

#include <functional>
#include <memory>

#include "kube_api/scale.h"
#include "scaler/handlers/handlers.h"
#include "scaler/observe/observed_object.h"
#include "triggers/flow_sampler.h"

namespace gantry::scaler {

class Observer {
 public:
  using Publish = std::function<void(const kube::ObjectMeta&, ObjectReplicas)>;

  // `api_server` may be null; the real size is then unknown.
  Observer(ObservedObject observed, std::shared_ptr<Questions> questions,
           const std::shared_ptr<kube_api::Client>& api_server, Publish publish);

  std::chrono::milliseconds interval() const;  // between two polls
  boost::asio::awaitable<void> poll();

  // The totals and the model's state, which a new replica of the scaler takes over before its first poll.
  boost::json::object hand_over() const;
  void take_over(const boost::json::object& from);  // Of several, it keeps the one that covers the longest time.

  const ObservedObject& observed() const { return observed_; }
  const Prediction& prediction() const { return prediction_; }  // of this process alone, as counters must be

 private:
  // Measures the real group of a trigger, whether or not that has a delay target.
  struct Meter {
    triggers::FlowSampler sampler{};
    std::optional<scaling::DelayTarget> target{};  // only for a trigger without its own
  };

  ScaledObjectRef ref_of(std::size_t trigger) const;
  boost::asio::awaitable<Prediction::Round::Trigger> read_trigger(std::size_t index);
  Prediction::Round::Trigger measure(std::size_t index, const triggers::TriggerInfo& info,
                                     const triggers::TriggerRead& read);
  Comparison comparison() const;
  void publish() const;

  ObservedObject observed_;
  std::shared_ptr<Questions> questions_;
  std::optional<kube_api::ScaleReader> scale_;
  Publish publish_;
  Result<std::int32_t> real_ = fail(Errc::unavailable, "no access to the Kubernetes API");
  std::int64_t next_scale_read_ms_ = 0;
  std::vector<Meter> meters_;
  Prediction prediction_;
  ObservedTotals taken_over_;
};

}  // namespace gantry::scaler
