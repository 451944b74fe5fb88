// Predicts what a ScaledObject would do, by running the workload model on a real workload's arrivals. Pure.
//
// The modelled replicas have their own backlog, so the triggers see what they would see after the switch. The real
// backlog is the result of the real size, so a new model starts from a checkpoint if there is one.
#pragma once

#include "scaler/observe/checkpoint.h"
#include "scaler/observe/comparison.h"
#include "scaler/observe/real_group.h"
#include "workload_model/scaled_workload.h"

namespace gantry::scaler {

struct ObservedPolicy {
  struct Trigger {
    bool measures_lag = true;  // otherwise its real reading counts, as for a schedule
    double group_share = 1;
  };

  workload_model::Policy policy;
  std::vector<Trigger> triggers;  // as in `policy`
};

class Prediction {
 public:
  static constexpr std::int64_t kGapMaxMs = 600'000;  // After a longer time without readings, the model starts again.
  static constexpr std::size_t kRatesMax = 200'000;   // kept for a backlog that is never consumed; then the same

  // One reading of every trigger.
  struct Round {
    struct Trigger {
      scaling::TriggerReading reading{};
      std::optional<scaling::FlowSample> offsets{};  // of a lag trigger; empty: unknown
      scaling::DelayStatus status{};                 // of the real group
    };

    std::int64_t at_ms = 0;
    std::optional<std::int32_t> replicas;
    std::vector<Trigger> triggers;
  };

  // What the model takes the first consumer group to be.
  struct Assumptions {
    workload_model::Workload workload;
    std::size_t groups = 0;
  };

  explicit Prediction(ObservedPolicy policy);

  // What the next replica of the scaler goes on from. There is none while the prediction is only a bound.
  std::optional<Checkpoint> hand_over() const;
  void take_over(Checkpoint checkpoint);  // before the first round; one for other triggers is ignored

  // Times must increase. The predicted size is unknown until the second round, and while a trigger cannot be read.
  void add(const Round& round);

  const Comparison& comparison() const { return comparison_; }
  const Assumptions& assumptions() const { return assumptions_; }

 private:
  struct Group {
    std::size_t trigger = 0;
    std::optional<RealGroup> real{};
    std::optional<double> capacity{};                 // the last that was known
    std::optional<std::vector<double>> first_lags{};  // the real ones, until a model without a checkpoint is fed
  };

  bool is_readable(const Round& round) const;
  bool continues_with(const Round& round) const;
  Checkpoint checkpoint() const;
  void start_model(const Round& round);
  void start_without_checkpoint(Group& group, const RealGroup::Interval& first, double seconds, bool has_consumers);
  void feed_model(const Round& round);
  void run_model(const Round& round);
  double predicted_late_messages() const;

  ObservedPolicy policy_;
  std::vector<Group> groups_;
  std::optional<workload_model::ScaledWorkload> model_;
  std::optional<Checkpoint> taken_over_;  // until the model starts
  std::int64_t started_ms_ = 0;           // the model's time 0
  Assumptions assumptions_;
  Comparison comparison_;
};

}  // namespace gantry::scaler
