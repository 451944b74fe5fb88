// The interface of a trigger source, the counterpart of KEDA's `Scaler`. A source is one folder, src/source_NAME, that
// exports a SourceType, and one row in cli/sources.cc. Sources and triggers live on the thread of their io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backlog/held.h"
#include "backlog/reading.h"
#include "backlog/retired.h"
#include "base/error.h"
#include "scaling/reading.h"
#include "triggers/credentials.h"
#include "triggers/definition.h"
#include "triggers/scale.h"

namespace gantry::triggers {

// A hold for missing evidence ends after this time.
inline constexpr std::chrono::hours kHoldForEvidence{1};

// What decides on the visits of an idle workload; see visits.h.
struct VisitFacts {
  std::chrono::milliseconds period{};
  bool has_members = false;                         // on the trigger's topics
  bool includes_jobs = false;                       // A ScaledJob needs visits too.
  std::optional<std::size_t> uncommitted_queues{};  // A further one makes a visit due. Empty if they are unknown.
  // Optional. It is called only when a visit is due, so it may send requests.
  std::function<boost::asio::awaitable<bool>()> is_switched_off{};
};

struct TriggerRead {
  scaling::TriggerReading value;  // the metrics in the order of TriggerInfo::metrics; `active` is set when it is known
  // Queue or partition details, one for each topic: in the order of TriggerInfo::subscriptions, if it has any.
  std::vector<Result<lag::LagReading>> readings;
  std::string notice{};           // a hint for the dashboard about something that may be a mistake but is no error
  std::optional<lag::Gap> gap{};  // set if the lag is only a lower bound; lower_bound.h then decides the values
  bool lacks_part = false;        // A part that was lost over an hour ago counts as empty; see lost_parts.h.
  // one_replica_trigger.h applies these two.
  std::string keeps_replica{};         // a doubt that only a running consumer can settle; empty: none
  std::optional<VisitFacts> visits{};  // empty: none
};

enum class Arrival {
  arrived,     // the server has something to consume
  nothing,     // the wait timed out
  impossible,  // the server cannot notify us, so the caller has to poll
};

// A valid trigger that is bound to its source. The caller keeps it alive until its coroutines have finished.
class Trigger {
 public:
  explicit Trigger(TriggerInfo info) : info_(std::move(info)) {}
  virtual ~Trigger() = default;

  const TriggerInfo& info() const { return info_; }

  // A reading at most `max_age` old. An error means that no request was sent (credentials, limits). A value that the
  // server did not provide is unknown inside the reading, with the cause, and never zero.
  virtual boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) = 0;

  // The lag of each consumer, for per-pod metrics. The default fails with `unimplemented`.
  virtual boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds max_age);

  // Waits for the server to announce a message. The default returns Arrival::impossible at once.
  virtual boost::asio::awaitable<Arrival> wait_for_arrival(std::chrono::milliseconds at_most);

  // Gives the following reads the size of the scale target. Only a delay target uses it.
  virtual void set_workload(const scaling::WorkloadSize&) {}

  // Says that the next read gives a ScaledJob's poll its value. KEDA then asks for the activity in a second request.
  virtual void begin_poll() {}

  // `find` is called only when the scale decides something, because it may start watches at the API server.
  virtual void set_scale(const std::function<Scale()>& /*find*/) {}

 private:
  TriggerInfo info_;
};

// Owns what the triggers of one source share: connections, cached readings and history.
class Source {
 public:
  virtual ~Source() = default;

  // Does no I/O and must be cheap: the scaler binds the trigger again for each request from KEDA. The trigger may
  // outlive the source, so it holds the shared state by shared_ptr.
  virtual Parsed<std::shared_ptr<Trigger>> bind(const TriggerDefinition& definition) = 0;

  virtual std::size_t clusters() const { return 0; }  // currently connected
  virtual void close_idle() {}                        // called about twice a minute
  virtual void stop() {}                              // closes the connections; idempotent
};

// The section `sources.NAME` of the scaler's configuration.
struct SourceSettings {
  std::chrono::milliseconds reading_max_age{2'000};
  std::chrono::milliseconds request_timeout{2'000};
  std::chrono::milliseconds reading_timeout{10'000};            // of a reading with all its requests
  std::optional<std::chrono::milliseconds> persistent_after{};  // for excludePersistentLag; empty: the source's default
  // "host:port" that untrusted triggers may name; empty: any. TriggerReader enforces it.
  std::set<std::string> allowed_addresses{};
  lag::Retired retired{};  // the top-level section of that name
};

struct SourceContext {
  boost::asio::io_context& io;
  SourceSettings settings;
  std::shared_ptr<const Credentials> credentials;  // for the option `credentials`; never null
};

// Collects the Prometheus series of a whole cluster in the background, on the thread of its io_context.
class SeriesCollector {
 public:
  virtual ~SeriesCollector() = default;
  virtual void start() = 0;
  virtual std::string text() const = 0;  // of the last collection, in the exposition format
  virtual void stop() = 0;
};

// One row of the source table.
struct SourceType {
  std::string name;  // the value of `source`, and the trigger's `type` when KEDA has a scaler of this name
  // Validates a definition without I/O. It finds the same problems as Source::bind.
  std::function<Parsed<TriggerInfo>(const TriggerDefinition&)> describe;
  // Connects to nothing yet.
  std::function<std::shared_ptr<Source>(const SourceContext&)> create;
  // Optional. `options` is the section `sources.NAME.exporter`, which is trusted. No I/O happens before start().
  std::function<Parsed<std::shared_ptr<SeriesCollector>>(const SourceContext&, const Parameters& options)>
      create_collector{};
};

class SourceTable {
 public:
  SourceTable() = default;
  explicit SourceTable(std::vector<SourceType> types) : types_(std::move(types)) {}

  void put(SourceType type);                            // adds a row, or replaces the row of the same name
  const SourceType* find(std::string_view name) const;  // null when there is none
  std::vector<std::string> names() const;

  // As SourceType::describe. An unknown source is a problem of the option `source`.
  Parsed<TriggerInfo> describe(const TriggerDefinition& definition) const;

 private:
  std::vector<SourceType> types_;
};

}  // namespace gantry::triggers
