// Reads ScaledObjects and HPAs as policies for the simulator. Their targets, addresses and credentials are not needed.
#pragma once

#include "simulator/model.h"
#include "triggers/source.h"

namespace gantry::policy_file {

// What a lag trigger reads. A name that comes from the environment is empty.
struct TriggerSubject {
  bool is_kafka = false;
  std::string servers;
  std::string rocketmq_namespace;
  std::string group;
  std::vector<std::string> topics;
  bool has_shared_queues = false;
  double group_share = 1;
};

struct FilePolicy {
  simulator::Policy policy;
  int line = 0;                               // of the object
  std::vector<std::size_t> positions{};       // of the simulated entries in spec.triggers or spec.metrics
  bool supports_delay_target = false;         // the first of them is an AverageValue trigger of Gantry's scaler
  bool reads_kafka = false;                   // the first of them
  std::vector<TriggerSubject> subjects{};     // of all of them
  std::vector<std::string> other_triggers{};  // the types or metrics of the entries that are not simulated
  std::string namespace_name{};
  std::string cpu_request{};  // the annotation gantry/cpu-request
};

struct PolicyFile {
  std::vector<FilePolicy> policies;
  std::vector<std::string> notes;  // what the simulation leaves out
};

// `sync_period_ms` overrides the annotation gantry/hpa-sync-period. Errors are invalid_argument, with file and line.
Result<PolicyFile> read_any_policies(std::string_view text, const std::string& file,
                                     const triggers::SourceTable& sources, std::optional<std::int64_t> sync_period_ms);

struct Objects;

// The same for objects that have been read.
Result<PolicyFile> policies_of(Objects objects, const std::string& file, const triggers::SourceTable& sources,
                               std::optional<std::int64_t> sync_period_ms);

// Like read_any_policies(), but a file without a policy is an error.
Result<PolicyFile> read_policies(std::string_view text, const std::string& file, const triggers::SourceTable& sources,
                                 std::optional<std::int64_t> sync_period_ms);

}  // namespace gantry::policy_file
