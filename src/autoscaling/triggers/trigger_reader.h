// The running sources of one process. KEDA's requests, the metrics API and `gantry up` all bind their triggers here,
// so they share connections and readings. Lives on the thread of its io_context.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "triggers/source.h"

namespace gantry::triggers {

class FlowHistories;
class GuardRecords;
struct LastResponses;
struct VisitsByTrigger;

class TriggerReader {
 public:
  // `settings` is by source name; a source without an entry has the defaults.
  TriggerReader(boost::asio::io_context& io, SourceTable table, std::map<std::string, SourceSettings> settings = {},
                Credentials credentials = Credentials({}, ""));

  // Does no I/O. Reports the source's problems, an unknown source, and an address that the trigger may not use.
  Parsed<std::shared_ptr<Trigger>> bind(const TriggerDefinition& definition);

  // The configured maximum age of the trigger's readings.
  std::chrono::milliseconds reading_max_age(const Trigger& trigger) const;

  const SourceTable& table() const { return table_; }
  std::shared_ptr<GuardRecords> guard_records() const;  // of all delay targets
  std::size_t clusters() const;
  void close_idle();
  void stop();

 private:
  struct Running {
    std::shared_ptr<Source> source;
    SourceSettings settings;
  };

  Parsed<std::shared_ptr<Trigger>> bind_to(Source& source, const TriggerDefinition& definition);

  SourceTable table_;
  std::shared_ptr<FlowHistories> histories_;
  std::shared_ptr<LastResponses> responses_;
  std::shared_ptr<VisitsByTrigger> visits_;
  std::map<std::string, Running> sources_;
};

}  // namespace gantry::triggers
