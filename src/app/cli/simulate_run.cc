#include "cli/simulate_run.h"

#include <cmath>

#include "base/duration.h"
#include "base/json_text.h"
#include "base/words.h"
#include "cli/simulate_observed.h"
#include "cli/sources.h"
#include "net/output_file.h"
#include "net/text_file.h"
#include "policy_file/policy_editor.h"
#include "simulator/patterns.h"
#include "simulator/report.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::cli {
namespace {

class SimulateRun {
 public:
  explicit SimulateRun(SimulateOptions options) : options_(std::move(options)), sources_(trigger_sources({})) {}

  Result<void> run() {
    if (auto read = read_policy_files(); !read) return read;
    if (auto read = read_input(); !read) return read;
    if (auto valid = check_size(); !valid) return valid;
    choose_capacity();
    choose_commit_interval();
    for (const std::string& note : notes_) print_error("note: " + note);
    if (options_.suggest) return print_suggestion();
    run_policies();
    if (observation_) compare_with_observation();
    if (options_.format == Format::table) {
      if (!headline_.empty()) print(headline_ + "\n\n");
      print(fmt::format("{}\n\n{}", fmt::join(description(), "\n"), to_table(simulator::summary_rows(outcomes_))));
      for (const std::string& miss : misses()) print("\n" + miss + "\n");
    } else {
      const boost::json::value report = simulator::report_json(outcomes_, !options_.without_samples);
      print(options_.format == Format::json ? json_text(report) + "\n" : to_yaml(report));
    }
    return write_report();
  }

 private:
  static constexpr double kDefaultPeakRate = 1'000;

  bool replays() const { return !options_.readings.empty(); }
  bool uses_prometheus() const { return !options_.prometheus.url.empty(); }
  const std::string& input_name() const {
    if (uses_prometheus()) return options_.observed.empty() ? options_.prometheus.query : options_.observed;
    return replays() ? options_.readings : options_.load;
  }

  Result<void> add_policies(std::string text, const std::string& file) {
    auto read = policy_file::read_policies(text, file, sources_, options_.sync_period_ms);
    if (!read) return std::unexpected(read.error());
    policy_text_ = std::move(text);
    std::ranges::move(read->notes, std::back_inserter(notes_));
    for (policy_file::FilePolicy& one : read->policies) {
      if (std::ranges::any_of(policies_, [&](const auto& other) { return other.policy.name == one.policy.name; }))
        one.policy.name += fmt::format(" ({})", file);
      for (std::size_t i = 0; replays() && i < one.policy.triggers.size(); ++i) {
        const simulator::LagTrigger& trigger = one.policy.triggers[i];
        if (!trigger.reports_lag || one.policy.spec.triggers[i].metrics.size() > 1)
          return fail(Errc::invalid_argument, "{}:{}: --readings has no ages for a lag in seconds; use --load", file,
                      one.line);
        if (trigger.delay.enabled())
          notes_.push_back(fmt::format("{}:{}: --readings has no rates, so only lagThreshold applies", file, one.line));
      }
      policies_.push_back(std::move(one));
    }
    return {};
  }

  Result<void> read_policy_files() {
    if (options_.policy_files.empty() && !options_.observed.empty()) return {};
    if (options_.policy_files.empty()) return add_policies(std::string(policy_file::kStarterPolicy), "built-in policy");
    for (const std::string& file : options_.policy_files) {
      auto text = net::read_text_file(file, yaml::kManifestLimits.text_bytes_max);
      if (!text) return std::unexpected(text.error());
      if (auto added = add_policies(std::move(*text), file); !added) return added;
    }
    return {};
  }

  // What the scaler recorded about the workload stands in for the flags that were left out.
  Result<timeseries::Series> read_observed() {
    auto observed = read_observation(options_.prometheus, options_.observed);
    if (!observed) return std::unexpected(observed.error());
    if (!policies_.empty() && observed->lag_triggers != 1) {
      return fail(Errc::invalid_argument, "--policy simulates one backlog, but {} has {}; leave out --policy",
                  options_.observed, plural(observed->lag_triggers, "lag trigger"));
    }
    if (policies_.empty() && options_.capacity)
      return fail(Errc::invalid_argument, "--capacity needs --policy: the scaler's own prediction is already recorded");
    const bool names_capacity = std::ranges::any_of(
        policies_, [](const auto& one) { return one.policy.triggers.front().delay.replica_capacity.has_value(); });
    if (!policies_.empty()) observed->is_bound = !options_.capacity && !names_capacity && !observed->has_capacity;
    if (!options_.capacity && (observed->has_capacity || !names_capacity))
      options_.capacity = std::max(0.0001, observed->capacity);
    simulator::Workload& workload = options_.workload;
    if (workload.partitions == 0) workload.partitions = observed->partitions;
    if (!workload.initial_replicas) workload.initial_replicas = observed->real.samples.front().replicas;
    observation_ = std::move(*observed);
    return observation_->load;
  }

  void compare_with_observation() {
    if (outcomes_.empty()) outcomes_.push_back(observation_->predicted);
    if (observation_->is_bound) std::ranges::for_each(outcomes_, simulator::forget_waits);
    headline_ = simulator::saving_text(observation_->real, outcomes_.front(), observation_->is_bound);
    if (observation_->real.target_ms != outcomes_.front().target_ms)
      headline_ += " The two shares of late messages are for different targets.";
    outcomes_.insert(outcomes_.begin(), observation_->real);
  }

  Result<timeseries::Series> read_prometheus() {
    if (!options_.observed.empty()) return read_observed();
    auto load = read_prometheus_load(options_.prometheus, options_.prometheus.query, options_.read);
    if (!load) return std::unexpected(load.error());
    return std::move(load->series);
  }

  Result<timeseries::Series> read_file() {
    const auto text = net::read_text_file(input_name(), timeseries::kFileBytesMax);
    if (!text) {
      return fail(Errc::invalid_argument, "{}{}", text.error().message,
                  replays() ? "" : "; the built-in loads are steady, step, burst and daily");
    }
    if (replays()) options_.read.quantity = timeseries::Quantity::lag;
    auto series = timeseries::read_series(*text, options_.read);
    if (!series) return std::unexpected(in_context(input_name(), series.error()));
    return series;
  }

  Result<void> read_input() {
    if (auto pattern = simulator::load_pattern(options_.load, options_.peak_rate.value_or(kDefaultPeakRate),
                                               options_.duration_ms)) {
      if (!options_.read.unit.empty() || options_.read.sum)
        return fail(Errc::invalid_argument, "--load-unit and --sum apply to files, not to the pattern {}",
                    options_.load);
      series_ = std::move(*pattern);
      return {};
    }
    auto series = uses_prometheus() ? read_prometheus() : read_file();
    if (!series) return std::unexpected(series.error());
    series_ = std::move(*series);
    for (const std::string& note : series_.notes)
      notes_.push_back(fmt::format("{}: {}", uses_prometheus() ? "Prometheus" : input_name(), note));
    if (options_.duration_ms) {
      std::erase_if(series_.points, [&](const auto& point) { return point.at_ms >= *options_.duration_ms; });
      series_.points.push_back({*options_.duration_ms, series_.points.back().value});
    }
    if (const double peak = peak_value(); options_.peak_rate && peak > 0) {
      for (timeseries::Point& point : series_.points) point.value = *point.value / peak * *options_.peak_rate;
    }
    return {};
  }

  double peak_value() const {
    return std::ranges::max(series_.points, {}, &timeseries::Point::value).value.value_or(0);
  }

  Result<void> check_size() {
    const std::int64_t end_ms = series_.points.back().at_ms;
    if (end_ms == 0)
      return fail(Errc::invalid_argument, "{} has one sample; add its end time or pass --duration", input_name());
    std::int64_t syncs = 0;
    for (const auto& one : policies_) syncs = std::max(syncs, end_ms / one.policy.spec.hpa_sync_period_ms);
    if (syncs > simulator::kSyncsMax) {
      return fail(Errc::invalid_argument,
                  "the run has {} HPA syncs, and the limit is {}; lower --duration or raise --sync-period",
                  grouped(syncs), grouped(simulator::kSyncsMax));
    }
    if (syncs > samples_max() && needs_samples())
      notes_.push_back(fmt::format("samples and charts show one in {} HPA syncs; the totals count all",
                                   (syncs - 1) / samples_max() + 1));
    return {};
  }

  bool needs_samples() const {
    return !options_.report_file.empty() ||
           (options_.format != Format::table && !options_.without_samples && !options_.suggest);
  }

  // Policies with different sync periods keep all their samples while the sum is within the limit.
  std::int64_t samples_max() const {
    std::int64_t all = 0;
    for (const auto& one : policies_) all += series_.points.back().at_ms / one.policy.spec.hpa_sync_period_ms;
    return all <= simulator::kSamplesMax ? simulator::kSamplesMax : simulator::kSamplesMax / std::ssize(policies_);
  }

  // All policies scale the same consumers, so one interval applies to all.
  void choose_commit_interval() {
    std::int64_t named_ms = 0;
    double assumed_s = 0;
    for (const auto& one : policies_) {
      named_ms = std::max(named_ms, one.policy.commit_interval_ms);
      assumed_s = std::max(assumed_s, one.policy.triggers.front().delay.commit_interval_s);
    }
    options_.workload.commit_interval_ms = replays() ? 0 : options_.commit_interval_ms.value_or(named_ms);
    if (!options_.commit_interval_ms && !replays() && named_ms == 0 &&
        assumed_s > scaling::DelayOptions().commit_interval_s)
      notes_.push_back(fmt::format(
          "commits are simulated as immediate; for commitIntervalSeconds {0}, pass --commit-interval {0}s", assumed_s));
  }

  // A policy without a delay target is measured against that of the first one that has one.
  std::optional<double> target_ms(const simulator::Policy& policy) const {
    if (options_.target_delay_ms) return static_cast<double>(*options_.target_delay_ms);
    std::vector<simulator::LagTrigger> triggers = policy.triggers;
    for (const auto& one : policies_) std::ranges::copy(one.policy.triggers, std::back_inserter(triggers));
    for (const simulator::LagTrigger& trigger : triggers) {
      if (trigger.delay.target_s) return *trigger.delay.target_s * 1'000;
    }
    return std::nullopt;
  }

  double percentile() const { return options_.percentile.value_or(options_.suggest ? 100 : 99); }
  std::vector<std::string> misses() const { return simulator::miss_sentences(outcomes_, percentile()); }

  void choose_capacity() {
    for (const auto& one : policies_) {
      if (!options_.capacity) options_.capacity = one.policy.triggers.front().delay.replica_capacity;
    }
    options_.workload.capacity = options_.capacity.value_or(options_.workload.capacity);
    if (!options_.capacity && !replays())
      notes_.push_back(
          fmt::format("assuming {} messages a second per replica; set --capacity", options_.workload.capacity));
  }

  void run_policies() {
    for (const auto& one : policies_) {
      const simulator::RunOptions run{target_ms(one.policy), needs_samples() ? samples_max() : 1};
      outcomes_.push_back(replays() ? simulator::replay(one.policy, series_, options_.workload, run)
                                    : simulator::simulate(one.policy, series_, options_.workload, run));
    }
  }

  std::vector<std::string> description() const {
    const auto time = [](std::int64_t ms) { return duration_text(static_cast<double>(ms) / 1'000); };
    const simulator::Workload& workload = options_.workload;
    const std::string input =
        fmt::format("{}, {}", json_text(boost::json::value(input_name())), time(series_.points.back().at_ms));
    const std::string partitions =
        workload.partitions > 0 ? plural(workload.partitions, "partition") : "no partition limit";
    if (replays()) return {fmt::format("Readings: {}, {}", input, partitions)};
    if (policies_.empty()) return {fmt::format("Observed: {}, up to {:g} messages a second", input, peak_value())};
    std::string more;
    if (workload.handlers.threads > 0) more += ", " + plural(workload.handlers.threads, "thread");
    if (workload.commit_interval_ms > 0) more += fmt::format(", a commit every {}", time(workload.commit_interval_ms));
    if (std::isfinite(workload.shared_limit))
      more += fmt::format(", at most {:g} a second together", workload.shared_limit);
    return {
        fmt::format("Load: {}, up to {:g} messages a second", input, peak_value()),
        fmt::format("Replicas: {:g} messages a second each, {} start-up, {} rebalance pause, {}{}", workload.capacity,
                    time(workload.startup_ms), time(workload.rebalance_pause_ms), partitions, more)};
  }

  Result<void> print_suggestion() {
    if (policies_.size() > 1)
      return fail(Errc::invalid_argument, "--suggest tunes one policy, got {}", policies_.size());
    const policy_file::FilePolicy& base = policies_.front();
    const auto object = policy_file::editable_object(policy_text_, base);
    if (!object) return std::unexpected(object.error());
    // Without partitions the search cannot judge an even distribution, so the user's choice stays.
    const auto object_with = [&](simulator::Settings settings) {
      if (options_.workload.partitions == 0)
        settings.even_distribution = base.policy.triggers.front().even_distribution;
      return policy_file::with_settings(*object, base, settings);
    };
    // Each candidate is read from the YAML that would be printed, so the output is exactly what was simulated.
    const auto policy_with = [&](const simulator::Settings& settings) -> Result<simulator::Policy> {
      const std::string text = to_yaml(object_with(settings));
      const auto read = policy_file::read_policies(text, "suggestion", sources_, options_.sync_period_ms);
      if (!read) return std::unexpected(read.error());
      return read->policies.front().policy;
    };
    if (base.policy.shared_queues) options_.workload.partitions = 0;
    const simulator::Search search{.target_s = static_cast<double>(*options_.target_delay_ms) / 1'000,
                                   .percentile = percentile(),
                                   .min_replicas = base.policy.spec.min_replica_count,
                                   .max_replicas = base.policy.spec.max_replica_count,
                                   .supports_delay_target = base.supports_delay_target,
                                   .supports_even_distribution = !base.policy.spec.plain_hpa,
                                   .policy_with = policy_with};
    auto best = simulator::suggest(search, series_, options_.workload);
    if (!best) return std::unexpected(best.error());
    const boost::json::value suggested = object_with(best->best.settings);
    print(options_.format == Format::json ? json_text(suggested) + "\n"
                                          : suggestion_comment(*best) + to_yaml(suggested));
    if (!options_.report_file.empty() && !options_.policy_files.empty()) run_policies();
    best->best.outcome.name = "suggested";
    outcomes_.push_back(std::move(best->best.outcome));
    return write_report();
  }

  static std::string cost_text(const simulator::Outcome& outcome) {
    return fmt::format("{:.2f} replica-hours, {}", outcome.replica_hours, plural(outcome.scale_events, "scale event"));
  }

  static std::string alternative_text(const simulator::Candidate& one) {
    const simulator::Settings& settings = one.settings;
    if (settings.min_replicas == settings.max_replicas)
      return fmt::format("{} (a constant {})", cost_text(one.outcome), plural(settings.min_replicas, "replica"));
    const std::string rule = settings.delay.target_s ? fmt::format("targetDelaySeconds {:g}", *settings.delay.target_s)
                                                     : fmt::format("lagThreshold {}", settings.lag_threshold);
    return fmt::format("{} ({}{}, minimum {}, window {} s)", cost_text(one.outcome), rule,
                       settings.even_distribution ? ", even distribution" : "", settings.min_replicas,
                       settings.scale_down_window_s);
  }

  std::string suggestion_comment(const simulator::Suggestion& found) const {
    const simulator::Outcome& best = found.best.outcome;
    std::vector<std::string> lines = description();
    lines.push_back(fmt::format("Result: worst delay {:.1f} s, {}", *best.worst_age_ms / 1'000, cost_text(best)));
    lines.push_back(fmt::format("Goal: p{:g}. Late messages: {}", percentile(), simulator::late_text(best)));
    if (found.delay_target && !found.best.settings.delay.target_s)
      lines.push_back("With a delay target: " + alternative_text(*found.delay_target));
    if (const auto& other = found.for_other_percentile) {
      lines.push_back(
          fmt::format("For p{:g}, from a shorter search: {}", found.other_percentile, alternative_text(*other)));
      lines.push_back(fmt::format("The last {:.3g} % of the messages cost {:.2f} replica-hours",
                                  std::abs(found.other_percentile - percentile()),
                                  std::abs(other->outcome.replica_hours - best.replica_hours)));
    } else {
      lines.push_back(fmt::format("For p{:g}: no settings meet the target", found.other_percentile));
    }
    const double hours = static_cast<double>(series_.points.back().at_ms) / 3'600'000;
    lines.push_back(fmt::format("Without autoscaling: {}, {:.2f} replica-hours",
                                plural(found.fixed_replicas, "replica"), found.fixed_replicas * hours));
    lines.push_back(fmt::format("Floor (messages / capacity): {:.2f} replica-hours", *best.floor_replica_hours));
    return fmt::format("# {}\n", fmt::join(lines, "\n# "));
  }

  std::vector<std::string> input_files() const {
    std::vector<std::string> files = options_.prometheus.login.files();
    files.append_range(options_.policy_files);
    files.push_back(input_name());
    return files;
  }

  Result<void> write_report() const {
    if (options_.report_file.empty()) return {};
    std::vector<std::string> paragraphs = description();
    std::ranges::move(misses(), std::back_inserter(paragraphs));
    for (const std::string& note : notes_) paragraphs.push_back("Note: " + note);
    const std::string page =
        observation_ && !options_.suggest
            ? simulator::observation_html(options_.observed, observation_->times_ms, outcomes_, paragraphs, headline_)
            : simulator::report_html(outcomes_, paragraphs, headline_);
    return net::write_output_file(options_.report_file, page, input_files());
  }

  SimulateOptions options_;
  triggers::SourceTable sources_;
  std::vector<policy_file::FilePolicy> policies_;
  std::string policy_text_;  // of the last file
  timeseries::Series series_;
  std::optional<simulator::Observation> observation_;
  std::string headline_;
  std::vector<std::string> notes_;
  std::vector<simulator::Outcome> outcomes_;
};

}  // namespace

Result<void> run_simulate(SimulateOptions options) { return SimulateRun(std::move(options)).run(); }

}  // namespace gantry::cli
