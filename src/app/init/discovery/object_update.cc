#include "init/discovery/object_update.h"

#include <algorithm>
#include <ranges>

#include "base/split.h"
#include "base/words.h"
#include "init/keda_options.h"
#include "init/scale_in_window.h"
#include "init/yaml_files.h"
#include "queueing/topic_names.h"
#include "triggers/manifest_trigger.h"
#include "triggers/option_reader.h"

namespace gantry::init {
namespace {

// These describe the topics that a trigger has now, so a new topic needs a trigger without them.
constexpr const char* kOptionsOfOneTopic[] = {"ensureEvenDistributionOfQueues", "partitionLimitation", "sqlFilter",
                                              "tagFilter"};

// A measured value that is off by less than this factor may be noise.
constexpr double kMeasuredFactorMax = 1.5;

std::vector<std::string> listed_topics(const kube::Trigger& trigger) {
  return split_non_empty(option_of(trigger, "topic") + "," + option_of(trigger, "topics"), ",");
}

std::optional<double> number_option(const kube::Trigger& trigger, const std::string& name) {
  const triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
  return triggers::OptionReader(definition).number(name);
}

void set_topics(yaml::Node& trigger, bool is_kafka, const std::vector<std::string>& topics) {
  const bool is_plural = !is_kafka && topics.size() > 1;
  erase_key(make_path(trigger, {"metadata"}), is_plural ? "topic" : "topics");
  set_text(trigger, {"metadata", is_plural ? "topics" : "topic"}, fmt::format("{}", fmt::join(topics, ",")));
}

void append_to_option(yaml::Node& trigger, const std::string& option, const std::string& item) {
  std::vector<std::string> items = split_non_empty(text_in_tree(trigger, {"metadata", option}), ",");
  if (!std::ranges::contains(items, item)) items.push_back(item);
  set_text(trigger, {"metadata", option}, fmt::format("{}", fmt::join(items, ",")));
}

void add_topic_to(yaml::Node& node, const GroupFacts& facts, const std::string& name) {
  const kube::Trigger trigger = trigger_in(node);
  const TopicFacts& topic = facts.topics.at(name);
  if (topic.is_generated && !trigger.metadata.contains("followAssignment"))
    return set_text(node, {"metadata", "followAssignment"}, "true");
  std::vector<std::string> topics = listed_topics(trigger);
  topics.push_back(name);
  set_topics(node, facts.is_kafka, topics);
  if (topic.background && option_of(trigger, "backgroundTopics") != "none")
    append_to_option(node, "backgroundTopics", name);
  if (!trigger.metadata.contains("expectedBrokers")) return;
  for (const std::string& broker : facts.brokers) append_to_option(node, "expectedBrokers", broker);
}

// A trigger without a list of topics selects them by itself.
bool counts_topic(const kube::Trigger& trigger, const std::string& name, const TopicFacts& topic) {
  const triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
  if (topic.is_generated && triggers::OptionReader(definition).boolean("followAssignment") == true) return true;
  const std::vector<std::string> listed = listed_topics(trigger);
  return listed.empty() || std::ranges::any_of(listed, [&](const std::string& one) {
           return queueing::with_namespace(option_of(trigger, "namespace"), one) == name;
         });
}

class ObjectUpdater {
 public:
  ObjectUpdater(AppliedObject object, const Request& request, const Workload& workload, const AdoptionRules& rules,
                const triggers::SourceTable& sources)
      : object_(std::move(object)), request_(request), workload_(workload), rules_(rules), sources_(sources) {}

  Result<ObjectUpdate> run() {
    out_.warnings = workload_.warnings;
    if (auto proposed = propose_groups(); !proposed) return std::unexpected(proposed.error());
    const bool had_minimum = object_.min_replicas() > 0;
    if (auto bounded = set_bounds(); !bounded) return std::unexpected(bounded.error());
    for (const TriggerEdit& edit : rules_.edits) apply(edit);
    if (had_minimum && out_.min_replicas == 0) prepare_for_zero();
    for (auto&& [group, proposal] : std::views::zip(workload_.groups, out_.groups)) update_group(group, proposal);
    set_window();
    set_cpu_request();
    warn_of_uncounted();
    out_.warnings.append_range(warnings_of_secrets(object_.triggers()));
    out_.yaml = object_.yaml();
    if (!added_.empty())
      out_.yaml += triggers_yaml(request_, trigger_type_for(rules_.cluster.is_kafka, out_.min_replicas), added_);
    if (!out_.changes.empty() || !rules_.is_one_of_many) warn_of_risks();
    return std::move(out_);
  }

 private:
  void warn(std::string text) { append_once(std::move(text), out_.warnings); }
  void note_change(std::string text) { append_once(std::move(text), out_.changes); }
  static void append_once(std::string text, std::vector<std::string>& texts) {
    if (!std::ranges::contains(texts, text)) texts.push_back(std::move(text));
  }

  bool has_formula() const {
    return !text_in_tree(object_.root, {"spec", "advanced", "scalingModifiers", "formula"}).empty();
  }

  bool is_counted(const std::string& group) const {
    // A user who names a group wants Gantry's trigger for it.
    return std::ranges::any_of(object_.triggers(), [&](const kube::Trigger& trigger) {
      return counts_group(trigger, rules_.cluster, group) &&
             (is_trigger_of_gantry(trigger) || !rules_.named_groups.contains(group));
    });
  }

  // Empty if the object can get a trigger for another group.
  std::string why_closed() const {
    if (has_formula()) return "the object's formula would ignore a new trigger; add it by hand";
    const auto hides_group = [&](const kube::Trigger& trigger) {
      return trigger.metadata.contains("consumerGroupFromEnv") &&
             counts_group(trigger, rules_.cluster, group_of(trigger));
    };
    if (std::ranges::none_of(object_.triggers(), hides_group)) return {};
    return "a trigger takes its group from the pod's environment, and may count it";
  }

  Result<void> propose_groups() {
    Request own = request_;
    own.max_replicas.reset();
    if (rules_.is_one_of_many) own.min_replicas.reset();
    own.idles_at_zero = integer_in_tree(object_.root, {"spec", "idleReplicaCount"}) == 0;
    for (const WatchedGroup& group : workload_.groups) {
      const std::string& name = group.facts.group;
      auto proposal = propose(group.is_named ? own : request_for_found_groups(own), group.facts, group.measured);
      if (!proposal) return std::unexpected(in_context("group " + name, proposal.error()));
      out_.groups.push_back(*proposal);
      const std::string closed = is_counted(name) ? "" : why_closed();
      if (!closed.empty()) warn(fmt::format("group {} gets no trigger: {}", name, closed));
      const bool is_added = closed.empty() && !is_counted(name);
      if (is_added || !rules_.is_one_of_many) {
        for (const std::string& warning : proposal->warnings) warn(fmt::format("group {}: {}", name, warning));
      }
      if (!is_added) continue;
      note_change("group " + name);
      added_.push_back(std::move(*proposal));
    }
    return {};
  }

  bool is_zero_safe() const {
    const auto was_watched = [&](const kube::Trigger& trigger) {
      return group_of(trigger).empty() || std::ranges::any_of(workload_.groups, [&](const WatchedGroup& group) {
               return counts_group(trigger, rules_.cluster, group.facts.group);
             });
    };
    return workload_.left_out.empty() && std::ranges::all_of(object_.triggers(), was_watched) &&
           std::ranges::all_of(out_.groups, [](const Proposal& one) { return one.min_replicas.value == 0; });
  }

  void replace_bound(const std::string& flag, std::optional<std::int32_t> asked, std::int32_t& bound) {
    if (!asked || asked == bound) return;
    if (!rules_.replaces_values) {
      out_.unapplied_flags.insert(flag);
    } else if (asked == 0 && rules_.is_one_of_many && !is_zero_safe()) {
      warn("--min-replicas 0 is not applied, because a late start might skip messages; gantry init -g applies it");
    } else {
      bound = *asked;
      note_change(flag);
    }
  }

  Result<void> set_bounds() {
    std::int32_t& min = out_.min_replicas = object_.min_replicas();
    std::int32_t& max = out_.max_replicas = object_.max_replicas();
    for (const Proposal& group : added_) {
      if (group.min_replicas.value > min) warn("the minimum rises for a new group: " + group.min_replicas.reason);
      min = std::max(min, group.min_replicas.value);
    }
    replace_bound("--min-replicas", request_.min_replicas, min);
    if (min > object_.min_replicas()) max = std::max(max, min);
    replace_bound("--max-replicas", request_.max_replicas, max);
    if (min > max)
      return fail(Errc::invalid_argument, "the minimum of {} is above the maximum of {}; set both", min, max);
    if (min == 0 && object_.min_replicas() > 0) erase_key(make_path(object_.root, {"spec"}), "idleReplicaCount");
    if (min != object_.min_replicas()) set_integer(object_.root, {"spec", "minReplicaCount"}, min);
    if (max != object_.max_replicas()) set_maximum(max);
    for (const Proposal& group : added_) warn_of_maximum(group);
    return {};
  }

  // A policy that reached the old maximum in one step must reach the new one too.
  void set_maximum(std::int32_t max) {
    if (node_at(&object_.root,
                {"spec", "advanced", "horizontalPodAutoscalerConfig", "behavior", "scaleUp", "policies"})) {
      const NodePath path{"spec", "advanced", "horizontalPodAutoscalerConfig", "behavior", "scaleUp", "policies"};
      for (yaml::Node& policy : make_path(object_.root, path).items) {
        if (text_in_tree(policy, {"type"}) == "Pods" && integer_in_tree(policy, {"value"}) == object_.max_replicas())
          set_integer(policy, {"value"}, max);
      }
    }
    set_integer(object_.root, {"spec", "maxReplicaCount"}, max);
  }

  void warn_of_maximum(const Proposal& group) {
    if (request_.max_replicas || group.max_replicas.value <= out_.max_replicas) return;
    warn(fmt::format("the object keeps its maxReplicaCount, although the new triggers could use {}",
                     plural(group.max_replicas.value, "replica")));
  }

  std::vector<triggers::OptionProblem> problems_of(const yaml::Node& node) const {
    const auto info = sources_.describe(triggers::definition_of(trigger_in(node), {}, {}));
    return info ? std::vector<triggers::OptionProblem>() : info.error();
  }

  // A trigger with options from the pod's environment has some problems here already, so only new ones count.
  bool replace_trigger(yaml::Node& node, yaml::Node changed, const std::string& change) {
    const std::vector<triggers::OptionProblem> problems = problems_of(changed);
    if (problems.size() > problems_of(node).size()) {
      warn(fmt::format("{} is not applied, because the trigger would be invalid; check its option {}", change,
                       problems.back().key));
      return false;
    }
    node = std::move(changed);
    note_change(change);
    return true;
  }

  bool is_reached_by(const TriggerEdit& edit, const kube::Trigger& trigger) const {
    const std::string group = group_of(trigger);
    const bool reads_group = trigger.source == "kafka" || trigger.source == "rocketmq";
    if (!is_trigger_of_gantry(trigger) || !reads_group || rules_.excluded_groups.contains(group)) return false;
    if (!edit.source.empty() && edit.source != trigger.source) return false;
    return rules_.is_one_of_many || edit.is_for_all_groups ||
           (rules_.named_groups.contains(group) && counts_group(trigger, rules_.cluster, group));
  }

  void apply(const TriggerEdit& edit) {
    for (yaml::Node& node : object_.trigger_nodes()) {
      const std::string old = text_in_tree(node, edit.path);
      if (!is_reached_by(edit, trigger_in(node)) || (old.empty() ? edit.implied : old) == edit.value) continue;
      if (!rules_.replaces_values) {
        out_.unapplied_flags.insert(edit.flag);
      } else if (edit.path.back() == "targetDelaySeconds" && old.empty() && has_formula()) {
        warn(edit.flag + " is not applied, because the formula expects a lag, and a delay target reports replicas");
      } else {
        yaml::Node changed = node;
        erase_key(make_path(changed, {"metadata"}), edit.path.back() + "FromEnv");
        set_text(changed, edit.path, edit.value);
        replace_trigger(node, std::move(changed), edit.flag);
      }
    }
  }

  // As a new object would have them. With `latest`, a replica runs while a partition has no commit.
  void prepare_for_zero() {
    const std::string flag = "--min-replicas";
    apply({.flag = flag, .path = {"type"}, .value = "external-push", .source = "rocketmq", .is_for_all_groups = true});
    if (!request_.offset_reset_policy.empty()) return;
    apply({.flag = flag,
           .path = {"metadata", "offsetResetPolicy"},
           .value = "latest",
           .implied = "latest",
           .source = "kafka",
           .is_for_all_groups = true});
  }

  // The positions of Gantry's triggers that count the group.
  std::vector<std::size_t> triggers_of(const std::string& group) const {
    std::vector<std::size_t> positions;
    const std::vector<kube::Trigger> all = object_.triggers();
    for (const auto& [position, trigger] : std::views::enumerate(all)) {
      if (is_trigger_of_gantry(trigger) && counts_group(trigger, rules_.cluster, group))
        positions.push_back(static_cast<std::size_t>(position));
    }
    return positions;
  }

  void update_group(const WatchedGroup& group, Proposal& proposal) {
    const GroupFacts& facts = group.facts;
    const std::vector<std::size_t> positions = triggers_of(facts.group);
    if (positions.empty()) return;
    if (group.is_named && request_.names_topics) {
      replace_topics(facts, positions);
    } else if (facts.has_subscription) {  // Offsets also name the topics that the group has abandoned.
      for (const auto& [name, topic] : facts.topics) add_topic(facts, name, proposal);
    }
    if (positions.size() > 1) return;
    const kube::Trigger trigger = trigger_in(object_.trigger_nodes()[positions.front()]);
    warn_of_measurements(trigger, group);
    if (const auto capacity = number_option(trigger, "replicaCapacity")) proposal.capacity = capacity;
  }

  void replace_topics(const GroupFacts& facts, const std::vector<std::size_t>& positions) {
    if (positions.size() > 1) return warn("--topic is not applied, because the group has several triggers");
    yaml::Node& node = object_.trigger_nodes()[positions.front()];
    if ((listed_topics(trigger_in(node)) | std::ranges::to<Topics>()) == facts.topic_names()) return;
    yaml::Node changed = node;
    for (const char* option : {"topicFromEnv", "topicsFromEnv", "topicPattern"})
      erase_key(make_path(changed, {"metadata"}), option);
    set_topics(changed, facts.is_kafka, facts.topic_names() | std::ranges::to<std::vector>());
    replace_trigger(node, std::move(changed), "--topic");
  }

  void add_topic(const GroupFacts& facts, const std::string& name, const Proposal& proposal) {
    const std::vector<kube::Trigger> all = object_.triggers();
    const auto counts_it = [&](const kube::Trigger& trigger) {
      return counts_group(trigger, rules_.cluster, facts.group) && counts_topic(trigger, name, facts.topics.at(name));
    };
    if (std::ranges::any_of(all, counts_it)) return;
    const std::string change = fmt::format("topic {} of group {}", name, facts.group);
    const std::vector<std::size_t> positions = triggers_of(facts.group);
    const auto fitting = std::ranges::find_if(positions, [&](std::size_t position) {
      return std::ranges::none_of(kOptionsOfOneTopic,
                                  [&](const char* option) { return all[position].metadata.contains(option); });
    });
    if (fitting == positions.end() && has_formula())
      return warn(fmt::format("{} gets no trigger: {}", change, why_closed()));
    std::vector<yaml::Node>& nodes = object_.trigger_nodes();
    yaml::Node base = nodes[fitting == positions.end() ? positions.front() : *fitting];
    yaml::Node changed = base;
    if (fitting == positions.end()) {
      erase_key(changed, "name");
      yaml::Node& options = make_path(changed, {"metadata"});
      for (const char* option : kOptionsOfOneTopic) erase_key(options, option);
      for (const char* option : {"topic", "topics", "backgroundTopics"}) erase_key(options, option);
    }
    add_topic_to(changed, facts, name);
    if (!replace_trigger(base, std::move(changed), change)) return;
    (fitting == positions.end() ? nodes.emplace_back() : nodes[*fitting]) = std::move(base);
    warn_of_maximum(proposal);
  }

  // The user may know better, so the trigger's values stay.
  void warn_of_measurements(const kube::Trigger& trigger, const WatchedGroup& group) {
    if (!has_delay_target(trigger)) return;
    const auto report = [&](const char* option, double value, double measured) {
      warn(fmt::format("group {} keeps its {} of {}, but {:.4g} was measured", group.facts.group, option, value,
                       measured));
    };
    const Measurements& measured = group.measured;
    const double members = number_option(trigger, "consumersPerReplica").value_or(1);
    const auto counted = group.facts.stream_threads ? group.facts.stream_threads : group.facts.members_per_pod;
    if (counted && *counted != members) report("consumersPerReplica", members, *counted);
    const auto capacity = number_option(trigger, "replicaCapacity");
    if (capacity && measured.capacity && counted == members &&
        std::max(*capacity, *measured.capacity) > kMeasuredFactorMax * std::min(*capacity, *measured.capacity))
      report("replicaCapacity", *capacity, *measured.capacity);
    const auto interval_s = number_option(trigger, "commitIntervalSeconds");
    const auto measured_s = static_cast<double>(measured.commit_interval_s.value_or(0));
    if (interval_s && !measured.may_commit_sooner && measured_s > kMeasuredFactorMax * (*interval_s + 1))
      report("commitIntervalSeconds", *interval_s, measured_s);
  }

  // The added triggers have delay targets.
  void set_window() {
    const bool has_fallback = node_at(&object_.root, {"spec", "fallback"}) != nullptr;
    if (scaler_times_scale_in(object_.triggers(), has_fallback) &&
        shorten_window_in_spec(make_path(object_.root, {"spec"}), out_.max_replicas))
      note_change("a short scale-down window");
  }

  // It copies a fact of the pods, and is no setting.
  void set_cpu_request() {
    const NodePath path{"metadata", "annotations", std::string(kCpuRequestAnnotation)};
    const std::string cpu = cpu_request_text(workload_);
    if (cpu.empty() || cpu == text_in_tree(object_.root, path)) return;
    set_text(object_.root, path, cpu);
    note_change("the CPU request");
  }

  void warn_of_uncounted() {
    for (const auto& [group, reason] : workload_.left_out) {
      if (is_counted(group) && !rules_.excluded_groups.contains(group)) {
        warn(fmt::format("group {} was not checked for new topics: {}", group, reason));
      } else if (!is_counted(group) && (!rules_.is_one_of_many || out_.min_replicas == 0)) {
        warn(fmt::format("group {} is left out, so its backlog adds no replica: {}", group, reason));
      }
    }
  }

  void warn_of_risks() {
    const auto object = read_scaled_object_to_extend(out_.yaml, "the object");
    if (!object) return;
    for (const kube::Trigger& trigger : object->parsed.triggers) {
      if (is_trigger_of_gantry(trigger))
        warn_of_trigger_settings(object->parsed, trigger, triggers::definition_of(trigger, {}, {}), out_.warnings);
    }
  }

  AppliedObject object_;
  const Request& request_;
  const Workload& workload_;
  const AdoptionRules& rules_;
  const triggers::SourceTable& sources_;
  std::vector<Proposal> added_;  // for the groups that get a trigger
  ObjectUpdate out_;
};

}  // namespace

Result<ObjectUpdate> update_object(const Request& request, const Workload& workload, const AdoptionRules& rules,
                                   const triggers::SourceTable& sources) {
  auto object = read_applied_object(workload.applied, "the ScaledObject");
  if (!object) return std::unexpected(object.error());
  return ObjectUpdater(std::move(*object), request, workload, rules, sources).run();
}

}  // namespace gantry::init
