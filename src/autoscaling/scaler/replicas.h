// What Kubernetes says of the replicas that our lag makes: ScaledObjects and the HPAs that KEDA keeps for them, cut down
// to what the page shows. Pure; replica_watch.h fills it. Without access to the API server everything is unknown.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "scaler/observe/comparison.h"
#include "scaling/delay_status.h"
#include "triggers/scale.h"

namespace gantry::scaler {

struct ObjectReplicas {
  std::optional<std::int32_t> min, max;          // minReplicaCount, maxReplicaCount
  std::optional<std::int32_t> current, desired;  // the HPA's status
  std::string hpa;                               // its name
  std::string problem;  // what KEDA or the HPA complain about, in their words: not ready, or no scaling; empty: nothing
  std::string target;   // "Deployment/orders"
  std::string limit;    // why the HPA does not follow the metrics, in its words; empty: it does
  bool paused = false;
  bool fallback = false;
  std::string unknown;  // why current and desired are; empty: they are known
  std::string observed{};  // set if the object is only observed; `desired` is then what it would choose
  std::optional<Comparison> comparison{};  // the figures of `observed`
  std::string formula{};                   // scalingModifiers, as "(orders + refunds) / 300"
  bool lacks_visits = false;               // It can reach zero, and no visit can pass its formula's activation.
};

// A ScaledObject that has a trigger with this scaler's address.
struct NamingObject {
  std::string namespace_name, name;
  std::int32_t polling_interval_s = 0;
  bool paused = false;
  bool lacks_metric = false;  // Its HPA has no external metric, so it scales by cpu or memory alone.
};

// Tells a ScaledObject from an earlier one of its name, and from itself before an edit.
struct ObjectIdentity {
  std::string uid;
  std::int64_t generation = 0;

  bool operator==(const ObjectIdentity&) const = default;
};

// The HPA of a ScaledObject reports another size than before.
struct Resize {
  std::string namespace_name, name, uid;  // of the ScaledObject
  std::int32_t from = 0, to = 0;
  std::string limit;        // as ObjectReplicas::limit
  std::string hpa_version;  // its resourceVersion, which is the same for every watcher
};

class Replicas {
 public:
  static constexpr std::size_t kObjectsMax = 50'000;  // of each kind; further ones are unknown

  // Why nothing is known; empty: it is.
  const std::string& unknown() const { return unknown_; }
  void set_unknown(std::string why) { unknown_ = std::move(why); }

  // keda.sh/v1alpha1 ScaledObject and autoscaling/v2 HorizontalPodAutoscaler, as the API server has them.
  void put_scaled_object(const boost::json::object& object);
  void put_hpa(const boost::json::object& object);
  void erase_scaled_object(const boost::json::object& object);
  void erase_hpa(const boost::json::object& object);
  // What is put between begin and end replaces what was.
  void begin_scaled_objects() { ++scaled_objects_.generation; }
  void end_scaled_objects() { scaled_objects_.erase_older(); }
  void begin_hpas() { ++hpas_.generation; }
  void end_hpas() { hpas_.erase_older(); }

  void put_observed(const std::string& namespace_, const std::string& name, ObjectReplicas replicas) {
    observed_[{namespace_, name}] = std::move(replicas);
  }

  ObjectReplicas find(const std::string& namespace_, const std::string& name) const;
  ObjectReplicas find(const std::string& namespace_, const std::string& name, bool observed) const;
  // See triggers/formula.h. As last seen; empty for an object without a formula.
  std::optional<std::int64_t> formula_threshold(const std::string& namespace_, const std::string& name) const;

  // The scaler's Service, as "NAME.NAMESPACE:PORT". Without it, the default names of the Service count.
  void set_own_address(std::string address) { own_address_ = std::move(address); }
  std::vector<NamingObject> naming_objects() const;  // none while unknown()
  // As last seen, even while the watch is stale. Null if there is none.
  const ObjectIdentity* identity(const std::string& namespace_, const std::string& name) const;

  // The size after the HPA's last decision, or before its first, for a ScaledObject. Both functions ignore unknown().
  std::optional<scaling::WorkloadSize> workload_of(const std::string& namespace_, const std::string& name) const;
  // The same for the only HPA that has this metric. `selector` is as the HPA sends it: "a=1,b=2", sorted by key.
  std::optional<scaling::WorkloadSize> workload_by_metric(const std::string& namespace_, std::string_view metric,
                                                          std::string_view selector) const;

  // For the same two kinds of caller. A name without a ScaledObject is that of a ScaledJob.
  triggers::Scale scale_of(const std::string& namespace_, const std::string& name) const;
  std::optional<triggers::Scale> scale_by_metric(const std::string& namespace_, std::string_view metric,
                                                 std::string_view selector) const;

  // `observer` runs in put_hpa().
  void on_resize(std::function<void(const Resize&)> observer) { on_resize_ = std::move(observer); }

 private:
  using Name = std::pair<std::string, std::string>;  // namespace, name
  struct ScaledObject {
    std::uint64_t generation = 0;
    std::optional<std::int32_t> min, max;
    ObjectIdentity identity;
    std::string hpa, problem, target, formula;
    std::optional<std::int64_t> formula_threshold;
    std::optional<double> activating_value = 1;
    bool paused = false, fallback = false;
    bool names_scaler = false;
    triggers::Scale::Kind scale_kind = triggers::Scale::Kind::per_replica;
    std::int32_t polling_interval_s = 30;
    std::optional<std::int64_t> created_ms;
    std::int32_t original_replicas = 0;  // The workload had these when KEDA first saw the object.
  };
  struct Hpa {
    std::uint64_t generation = 0;
    std::optional<std::int32_t> current, desired;
    std::optional<std::int32_t> size;  // of the workload, after the HPA's last decision
    std::optional<std::int32_t> max;
    std::optional<std::int64_t> created_ms;
    double tolerance = scaling::kDefaultHpaTolerance;  // for a scale-down
    double window_s = 0;                               // the same
    std::string uid, problem, limit;
    std::map<std::string, triggers::Scale> metrics;  // by "NAME?SELECTOR", unless KEDA serves them
    bool has_only_resources = false;   // all its metrics are cpu or memory

    std::optional<scaling::WorkloadSize> workload() const;
  };
  static std::optional<scaling::WorkloadSize> original_workload(const ScaledObject& object, const Hpa& hpa);
  template <class Kept>
  struct List {
    // Null: no name, or no room. `before` receives the entry that is replaced.
    Kept* put(const boost::json::object& object, Name& name, Kept* before = nullptr);
    void erase(const boost::json::object& object);
    void erase_older() {
      std::erase_if(kept, [this](const auto& entry) { return entry.second.generation != generation; });
    }

    std::map<Name, Kept> kept;
    std::uint64_t generation = 0;  // of the newest list
  };

  const Hpa* only_hpa_with(const std::string& namespace_, const std::string& identity) const;
  void report_resize(const boost::json::object& metadata, const Hpa& before, const Hpa& after) const;

  bool lacks_metric(const std::string& namespace_, const ScaledObject& object) const;

  std::string own_address_;
  std::function<void(const Resize&)> on_resize_;
  std::string unknown_ = "no access to the Kubernetes API";
  List<ScaledObject> scaled_objects_;
  List<Hpa> hpas_;
  std::map<Name, ObjectReplicas> observed_;
};

}  // namespace gantry::scaler
