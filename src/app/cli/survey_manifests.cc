#include "cli/survey_manifests.h"

#include <algorithm>
#include <filesystem>

#include "base/list_text.h"
#include "cli/sources.h"
#include "cli/values.h"
#include "kube/quantity.h"
#include "policy_file/cluster_policies.h"
#include "queueing/topic_names.h"

namespace gantry::cli {
namespace {

Result<std::vector<std::string>> manifest_files(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector{path};
  std::vector<std::string> files;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    const fs::path& file = entry->path();
    const bool is_manifest = file.extension() == ".yaml" || file.extension() == ".yml" || file.extension() == ".json";
    if (is_manifest && file.stem() != "kustomization") files.push_back(file);
  }
  if (error) return fail(Errc::invalid_argument, "{}: {}", path, error.message());
  std::ranges::sort(files);
  return files;
}

survey::GroupTrigger group_trigger(const policy_file::FilePolicy& object, std::size_t index) {
  const policy_file::TriggerSubject& subject = object.subjects[index];
  const auto full_name = [&](const std::string& name) {
    return queueing::with_namespace(subject.rocketmq_namespace, name);
  };
  survey::GroupTrigger trigger{subject.is_kafka, full_name(subject.group), {}, subject.servers, object.policy};
  for (const std::string& topic : subject.topics) trigger.topics.insert(full_name(topic));
  trigger.policy.triggers = {object.policy.triggers[index]};
  trigger.policy.spec.triggers = {object.policy.spec.triggers[index]};
  trigger.policy.shared_queues = subject.has_shared_queues;
  return trigger;
}

Result<survey::ManifestWorkload> manifest_workload(const policy_file::ClusterPolicy& read, const std::string& file) {
  const policy_file::FilePolicy& object = read.object;
  survey::ManifestWorkload workload{object.namespace_name, object.policy.name};
  if (read.created_ms) workload.creation = {*read.created_ms, read.original_replicas, read.took_over_hpa};
  if (!object.cpu_request.empty()) {
    const auto cores = kube::parse_quantity(object.cpu_request);
    if (!cores || cores->value < 0) {
      return fail(Errc::invalid_argument, "{}:{}: gantry/cpu-request: expected a quantity such as 500m, got {:?}", file,
                  object.line, object.cpu_request);
    }
    if (cores->value > 0) workload.cores = cores->value;
  }
  if (!object.other_triggers.empty())
    workload.why_unpredictable =
        fmt::format("its trigger on {} is not simulated, and may keep more pods", list_text(object.other_triggers));
  if (read.has_formula) workload.why_unpredictable = "its formula is not simulated";
  for (std::size_t i = 0; i < object.subjects.size(); ++i) {
    const policy_file::TriggerSubject& subject = object.subjects[i];
    if (subject.group.empty()) {
      workload.reason = "a trigger does not name its group in consumerGroup";
      continue;
    }
    if (subject.group_share != 1)
      workload.reason = "it has only a share of its group, whose members are counted together";
    workload.triggers.push_back(group_trigger(object, i));
  }
  return workload;
}

}  // namespace

Result<std::vector<std::string>> survey_manifest_files(const std::vector<std::string>& paths) {
  std::vector<std::string> all;
  for (const std::string& path : paths) {
    const auto files = manifest_files(path);
    if (!files) return std::unexpected(files.error());
    all.append_range(*files);
  }
  return all;
}

Result<SurveyManifests> read_survey_manifests(const std::vector<std::string>& paths) {
  constexpr std::int64_t kHpaSyncPeriodMs = 15'000;  // of a cluster; the annotation is for `gantry up`
  const triggers::SourceTable sources = trigger_sources();
  SurveyManifests manifests;
  std::set<std::pair<std::string, std::string>> names;
  const auto files = survey_manifest_files(paths);
  if (!files) return std::unexpected(files.error());
  for (const std::string& file : *files) {
    const auto text = read_file_or_input(file);
    if (!text) return fail(Errc::invalid_argument, "{}", text.error().message);
    const auto read = policy_file::read_cluster_policies(*text, file, sources, kHpaSyncPeriodMs);
    if (!read) return std::unexpected(read.error());
    manifests.warnings.append_range(read->unread);
    for (const policy_file::ClusterPolicy& policy : read->policies) {
      const policy_file::FilePolicy& object = policy.object;
      if (!names.emplace(object.namespace_name, object.policy.name).second) {
        return fail(Errc::invalid_argument, "{}:{}: {}/{} is given twice", file, object.line, object.namespace_name,
                    object.policy.name);
      }
      auto workload = manifest_workload(policy, file);
      if (!workload) return std::unexpected(workload.error());
      manifests.workloads.push_back(std::move(*workload));
    }
  }
  if (!manifests.workloads.empty()) return manifests;
  if (!manifests.warnings.empty()) return fail(Errc::invalid_argument, "{}", manifests.warnings.front());
  return fail(Errc::invalid_argument, "{}: expected a ScaledObject with a RocketMQ or Kafka trigger", list_text(paths));
}

}  // namespace gantry::cli
