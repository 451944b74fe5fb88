#include "scaler/observe/observers.h"

#include "base/json_members.h"
#include "prometheus/text_writer.h"
#include "scaler/peers.h"

namespace gantry::scaler {

void Observers::start(std::optional<net::Endpoint> peers) {
  if (observers_.empty()) return;
  scope_.spawn("the start of observe mode",
               [self = shared_from_this(), peers = std::move(peers)] { return self->begin(peers); });
}

boost::asio::awaitable<void> Observers::begin(std::optional<net::Endpoint> peers) {
  PeerResponses responses;
  std::string path = "/api/observations";
  if (peers) responses = co_await query_peers(io_, *peers, std::move(path));
  for (Observer& observer : observers_) {
    const std::string fingerprint = observer.observed().fingerprint();
    for (const auto& response : responses) {
      const boost::json::object* from = response ? object_in(*response, fingerprint) : nullptr;
      if (from != nullptr) observer.take_over(*from);
    }
    scope_.spawn("the observer of " + observer.observed().object.metadata.name,
                 [self = shared_from_this(), &observer] { return self->run(observer); });
  }
}

boost::asio::awaitable<void> Observers::run(Observer& observer) {
  while (!scope_.is_cancelled()) {
    co_await observer.poll();
    co_await scope_.sleep(observer.interval());
  }
}

boost::json::object Observers::hand_over() const {
  boost::json::object all;
  for (const Observer& observer : observers_) {
    if (observer.observed().error.empty()) all[observer.observed().fingerprint()] = observer.hand_over();
  }
  return all;
}

std::string Observers::series() const {
  using prometheus::SeriesType;
  using Value = std::optional<double>;
  constexpr std::size_t kBytesMax = 4 << 20;
  if (observers_.empty()) return {};
  prometheus::TextWriter writer(kBytesMax);
  const auto write = [&](const Observer& observer, std::string_view size, Value value) {
    const kube::ObjectMeta& object = observer.observed().object.metadata;
    if (!value || !observer.observed().error.empty()) return;
    std::string labels = prometheus::labels({{"namespace", object.namespace_}, {"name", object.name}});
    if (!size.empty()) labels += fmt::format(R"(,size="{}")", size);
    writer.sample(labels, *value);
  };
  const auto both = [&](std::string_view name, SeriesType type, std::string_view help, const auto& value) {
    writer.family(name, type, help);
    for (const Observer& observer : observers_) {
      const Comparison& sides = observer.prediction().comparison();
      write(observer, "real", value(sides.real, sides.totals.real));
      write(observer, "chosen", value(sides.predicted, sides.totals.predicted));
    }
  };
  both("gantry_scaler_observed_replicas", SeriesType::gauge,
       "Replicas of an observed workload: the real count, and the one that Gantry would choose.",
       [](const auto& now, const auto&) { return Value(now.replicas); });
  both("gantry_scaler_observed_replica_seconds_total", SeriesType::counter,
       "The same counts, summed over the time in which both were known.",
       [](const auto&, const auto& total) { return total.replica_seconds; });
  both("gantry_scaler_observed_wait_seconds", SeriesType::gauge, "The wait of the oldest message, at each size.",
       [](const auto& now, const auto&) { return now.wait_s; });
  both("gantry_scaler_observed_late_messages_total", SeriesType::counter,
       "Messages that waited longer than the delay target, at each size.",
       [](const auto&, const auto& total) { return total.late_messages; });

  const auto one = [&](std::string_view name, SeriesType type, std::string_view help, const auto& value) {
    writer.family(name, type, help);
    for (const Observer& observer : observers_) {
      const Prediction& prediction = observer.prediction();
      if (type == SeriesType::counter || prediction.comparison().predicted.replicas)
        write(observer, "", value(prediction.comparison(), prediction.assumptions()));
    }
  };
  one("gantry_scaler_observed_messages_total", SeriesType::counter, "Messages that arrived for the workload.",
      [](const auto& sides, const auto&) { return sides.totals.messages; });
  one("gantry_scaler_observed_upper_bound", SeriesType::gauge, "1 while the chosen size is only an upper bound.",
      [](const auto& sides, const auto&) { return sides.is_bound ? 1.0 : 0.0; });
  one("gantry_scaler_observed_target_delay_seconds", SeriesType::gauge, "The shortest targetDelaySeconds.",
      [](const auto& sides, const auto&) { return sides.target_s; });
  one("gantry_scaler_observed_lag_triggers", SeriesType::gauge, "Triggers that have a backlog in the model.",
      [](const auto&, const auto& model) { return static_cast<double>(model.groups); });
  one("gantry_scaler_observed_replica_capacity", SeriesType::gauge, "Messages a second for a replica in the model.",
      [](const auto&, const auto& model) { return model.workload.capacity; });
  one("gantry_scaler_observed_partitions", SeriesType::gauge, "Partitions in the model; 0 if they are no limit.",
      [](const auto&, const auto& model) { return static_cast<double>(model.workload.partitions); });
  return writer.take();
}

}  // namespace gantry::scaler
