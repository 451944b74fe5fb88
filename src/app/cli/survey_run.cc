#include "cli/survey_run.h"

#include <unistd.h>

#include <atomic>
#include <future>
#include <mutex>
#include <semaphore>
#include <thread>

#include "base/escape.h"
#include "base/json_text.h"
#include "base/words.h"
#include "cli/prometheus_client.h"
#include "cli/prometheus_matrix.h"
#include "cli/survey_manifests.h"
#include "net/output_file.h"
#include "survey/applied.h"
#include "survey/example.h"
#include "survey/page.h"
#include "survey/reader.h"

namespace gantry::cli {
namespace {

constexpr unsigned kSurveyThreadsMax = 8;
constexpr std::ptrdiff_t kQueriesAtOnce = 2;  // The server has other users.

// One line on a terminal's standard error, which is cleared at the end.
class SurveyProgress {
 public:
  SurveyProgress() = default;
  SurveyProgress(const SurveyProgress&) = delete;
  SurveyProgress& operator=(const SurveyProgress&) = delete;
  ~SurveyProgress() { show(""); }

  void show(std::string_view text) const {
    if (is_terminal_) (void)std::fputs(fmt::format("\r\033[K{}", text).c_str(), stderr);
  }

 private:
  bool is_terminal_ = isatty(STDERR_FILENO) != 0;
};

struct SurveyOutcome {
  survey::Survey survey;
  std::string missing{};  // what failed queries have left out
};

class PrometheusSurvey {
 public:
  PrometheusSurvey(const SurveyOptions& options, PrometheusClient& client) : options_(options), client_(client) {}

  // Without `workloads`, it predicts all groups.
  Result<SurveyOutcome> run(std::vector<survey::ManifestWorkload> workloads) {
    const PrometheusOptions& prometheus = options_.prometheus;
    const auto range = prometheus_range(prometheus);
    if (!range) return std::unexpected(range.error());
    progress_.show("looking for consumer groups");
    auto plan = survey::plan_survey(
        run_query_, *range,
        {prometheus.selector, options_.cluster_label, prometheus.step.count() != 0, survey::groups_of(workloads)});
    if (!plan) return std::unexpected(with_advice(plan.error()));
    if (!workloads.empty()) workloads_.emplace(std::move(workloads), options_.assumptions, *plan);
    for (const survey::Batch& batch : plan->batches) groups_ += batch.groups.size();
    predict_all(plan->batches);
    SurveyOutcome outcome{
        {"Prometheus at " + client_.address(), plan->grid, options_.assumptions, std::move(results_), plan->warnings}};
    survey::Survey& survey = outcome.survey;
    if (workloads_) survey.workloads = workloads_->take_results();
    std::ranges::move(client_.warnings(), std::back_inserter(survey.warnings));
    if (!failures_.empty()) {
      const std::string unread = plural(std::ssize(failures_), "group") + " could not be read";
      survey.warnings.push_back(unread + ", so the total lacks them");
      outcome.missing = fmt::format("{}: {}", unread, failures_.front());
    } else if (client_.has_used_partial()) {
      outcome.missing = "groups may be missing, because the server's list of them was partial";
    }
    return outcome;
  }

 private:
  Error with_advice(Error error) const {
    if (error.code != Errc::not_found) return error;
    if (options_.prometheus.selector.empty()) error.message += "; let it scrape one, or try --example";
    return in_context("Prometheus at " + client_.address(), std::move(error));
  }

  Result<survey::Matrix> query(const survey::Query& query) {
    query_slots_.acquire();
    auto matrix = cli::read_matrix(client_, query);
    query_slots_.release();
    return matrix;
  }

  void predict_all(const std::vector<survey::Batch>& batches) {
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
      for (std::size_t i = next++; i < batches.size(); i = next++) {
        for (const survey::GroupHistory& history : survey::read_batch(run_query_, batches[i])) predict(history);
      }
    };
    progress_.show(fmt::format("surveyed 0 of {} groups", groups_));
    std::vector<std::future<void>> workers(std::clamp(std::thread::hardware_concurrency(), 2U, kSurveyThreadsMax));
    for (auto& worker : workers) worker = std::async(std::launch::async, work);
    for (auto& worker : workers) worker.get();
  }

  void predict(const survey::GroupHistory& history) {
    std::unique_lock lock(mutex_, std::defer_lock);
    if (workloads_) {
      auto parts = workloads_->predict(history);
      lock.lock();
      for (auto& part : parts) workloads_->add(std::move(part));
    } else {
      survey::GroupResult result = survey::predict(history, options_.assumptions);
      lock.lock();
      results_.push_back(std::move(result));
    }
    if (!history.failure.empty()) failures_.push_back(history.failure);
    progress_.show(fmt::format("surveyed {} of {} groups", ++surveyed_, groups_));
  }

  const SurveyOptions& options_;
  PrometheusClient& client_;
  const survey::RunQuery run_query_ = [this](const survey::Query& one) { return query(one); };
  SurveyProgress progress_;
  std::size_t groups_ = 0;
  std::counting_semaphore<> query_slots_{kQueriesAtOnce};
  std::mutex mutex_;  // for the members below
  std::size_t surveyed_ = 0;
  std::vector<survey::GroupResult> results_;
  std::optional<survey::WorkloadSurvey> workloads_;
  std::vector<std::string> failures_;
};

Result<SurveyOutcome> prometheus_survey(const SurveyOptions& options) {
  auto manifests = options.manifests.empty() ? SurveyManifests() : read_survey_manifests(options.manifests);
  if (!manifests) return std::unexpected(manifests.error());
  const auto client = PrometheusClient::open(options.prometheus);
  if (!client) return std::unexpected(client.error());
  auto outcome = PrometheusSurvey(options, **client).run(std::move(manifests->workloads));
  if (outcome) outcome->survey.warnings.append_range(manifests->warnings);
  return outcome;
}

survey::Survey example_survey(const survey::Assumptions& assumptions) {
  const auto histories = survey::example_histories();
  survey::Survey survey{"generated example data", histories.front().grid, assumptions};
  for (const survey::GroupHistory& history : histories) survey.groups.push_back(survey::predict(history, assumptions));
  return survey;
}

void print_survey(const survey::Survey& survey, Format format) {
  for (const std::string& warning : survey.warnings) print_error(escape_line("warning: " + warning));
  if (format != Format::table) {
    const boost::json::value document = survey::survey_json(survey);
    return print(format == Format::json ? json_text(document) + "\n" : to_yaml(document));
  }
  std::vector<std::string> results;
  const auto add_result = [&](const std::string& headline, const std::vector<std::vector<std::string>>& table) {
    results.push_back(headline + "\n" + (table.size() > 1 ? "\n" + to_table(table) : ""));
  };
  if (const auto applied = survey::applied_among(survey.workloads); !applied.empty()) {
    const std::string omissions = survey::real_omissions(applied);
    add_result(survey::real_headline(applied) + (omissions.empty() ? "" : "\n" + omissions),
               survey::real_table(applied));
  }
  if (!survey::predicted_rows(survey).empty()) add_result(survey::headline(survey), survey::survey_rows(survey));
  std::string text = fmt::format("{} from {}, {}\n{}", survey::subject_text(survey), survey.origin,
                                 survey::period_text(survey.grid), fmt::join(results, "\n"));
  for (const std::string& line : survey::closing_lines(survey)) text += escape_line(line) + "\n";
  print(text);
}

}  // namespace

Result<void> run_survey(const SurveyOptions& options) {
  const std::string& path = options.report_file;
  const auto manifests = survey_manifest_files(options.manifests);
  if (!manifests) return std::unexpected(manifests.error());
  std::vector<std::string> inputs = options.prometheus.login.files();
  inputs.append_range(*manifests);
  if (!path.empty()) {
    // A survey takes minutes, so a wrong path must fail first.
    if (auto writable = net::check_output_file(path, inputs); !writable) return writable;
  }
  auto outcome = options.is_example ? SurveyOutcome{example_survey(options.assumptions)} : prometheus_survey(options);
  if (!outcome) return std::unexpected(outcome.error());
  survey::rank(outcome->survey);
  print_survey(outcome->survey, options.format);
  if (!path.empty()) {
    if (auto written = net::write_output_file(path, survey::survey_html(outcome->survey), inputs); !written)
      return written;
  }
  if (outcome->missing.empty()) return {};
  return fail(Errc::unavailable, "{}", escape_line(outcome->missing));
}

}  // namespace gantry::cli
