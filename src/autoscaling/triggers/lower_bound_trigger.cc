#include "triggers/lower_bound_trigger.h"

#include <utility>

#include "base/sweep.h"

namespace gantry::triggers {
namespace {

// Then the members show what has become of a response. It is the HPA's default window.
constexpr std::chrono::minutes kResponseKeptFor{5};

class LowerBoundTrigger : public Trigger {
 public:
  LowerBoundTrigger(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                    std::shared_ptr<LastResponses> responses)
      : Trigger(lag->info()), lag_(std::move(lag)), responses_(std::move(responses)), key_(hash_of(definition)) {}

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    auto result = co_await lag_->read(max_age);
    if (result) settle(*result);
    co_return result;
  }

  boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds max_age) override {
    return lag_->read_per_consumer(max_age);
  }

  boost::asio::awaitable<Arrival> wait_for_arrival(std::chrono::milliseconds at_most) override {
    return lag_->wait_for_arrival(at_most);
  }

  void set_workload(const scaling::WorkloadSize& size) override {
    replicas_ = size.desired;
    lag_->set_workload(size);
  }

  void set_scale(const std::function<Scale()>& find) override {
    find_scale_ = find;
    lag_->set_scale(find);
  }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  // A formula's result is unknown here, so its triggers repeat their values until the HPA has had time to follow them.
  Settlement settle_gap(const Scale& scale, const LastResponse& last, TriggerRead& read, TimePoint now) {
    auto& growth = responses_->growth_by_formula;
    const auto has_ended = [now](TimePoint at) { return now - at > kResponseKeptFor; };
    const auto found = growth.find(scale.formula_object);
    const bool formula_grows = found != growth.end() && !has_ended(found->second);
    const Settlement settled = settle_lower_bound(info(), scale, last, read, formula_grows);
    if (settled.grows && !scale.formula_object.empty()) {
      sweep_before_insert(growth, scale.formula_object, has_ended);
      growth[scale.formula_object] = now;
    }
    return settled;
  }

  void settle(TriggerRead& read) {
    const auto now = std::chrono::steady_clock::now();
    const auto is_old = [now](const LastResponses::Entry& entry) { return now - entry.at > kResponseKeptFor; };
    sweep_before_insert(responses_->by_trigger, key_, is_old);
    LastResponses::Entry& entry = responses_->by_trigger[key_];
    LastResponse& last = entry.response;
    bool is_held = false;
    if (read.gap) {
      const Scale scale = find_scale_ ? find_scale_() : Scale{.replicas = replicas_};
      const bool has_members = !read.readings.empty();
      if (is_old(entry) && has_members && scale.kind != Scale::Kind::opaque) last = {};
      const Settlement settled = settle_gap(scale, last, read, now);
      is_held = settled.is_held;
      last.kept = settled.kept;
    }
    const auto& metrics = read.value.metrics;
    last.values.resize(metrics.size());
    for (std::size_t i = 0; i < metrics.size(); ++i) {
      if (!metrics[i].value) continue;
      last.values[i] = *metrics[i].value;
      entry.at = now;
    }
    last.is_active = read.value.active.value_or(last.is_active);
    if (!last.is_active) entry.at = now;  // An idle workload can be activated however long an outage lasts.
    last.was_held = is_held;
  }

  std::shared_ptr<Trigger> lag_;
  std::shared_ptr<LastResponses> responses_;
  std::size_t key_;
  std::function<Scale()> find_scale_;
  std::optional<std::int32_t> replicas_;
};

}  // namespace

std::shared_ptr<Trigger> with_lower_bounds(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                           std::shared_ptr<LastResponses> responses) {
  return std::make_shared<LowerBoundTrigger>(std::move(lag), definition, std::move(responses));
}

}  // namespace gantry::triggers
