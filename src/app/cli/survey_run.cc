#include "cli/survey_run.h"

#include <unistd.h>

#include <atomic>
#include <fstream>
#include <future>
#include <mutex>
#include <semaphore>
#include <thread>

#include "base/escape.h"
#include "base/json_text.h"
#include "base/words.h"
#include "survey/example.h"
#include "survey/page.h"
#include "survey/reader.h"

namespace gantry::cli {
namespace {

constexpr unsigned kSurveyThreadsMax = 8;
constexpr std::ptrdiff_t kQueriesAtOnce = 2;  // The server has other users.
constexpr int kTimeoutsInRowMax = 8;          // Then the remaining queries fail at once.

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

class PrometheusSurvey {
 public:
  explicit PrometheusSurvey(const SurveyOptions& options) : options_(options) {}

  Result<survey::Survey> run() {
    const auto range = prometheus_range(options_.prometheus);
    if (!range) return std::unexpected(range.error());
    const auto address = prometheus_address(options_.prometheus);
    if (!address) return std::unexpected(address.error());
    progress_.show("looking for consumer groups");
    const auto plan = survey::plan_survey(run_query_, *range, {options_.prometheus.selector, options_.cluster_label});
    if (!plan) return std::unexpected(with_advice(plan.error(), *address));
    for (const survey::Batch& batch : plan->batches) groups_ += batch.groups.size();
    predict_all(plan->batches);
    if (failures_.size() == groups_) return fail(Errc::unavailable, "no group could be read: {}", failures_.front());
    survey::Survey survey{"Prometheus at " + *address, plan->grid, options_.assumptions, std::move(results_),
                          plan->warnings};
    for (const std::string& warning : server_warnings_) survey.warnings.push_back("the server warns: " + warning);
    if (!failures_.empty())
      survey.warnings.push_back(plural(std::ssize(failures_), "group") + " could not be read, so the total lacks them");
    return survey;
  }

 private:
  Error with_advice(Error error, const std::string& address) const {
    if (error.code != Errc::not_found) return error;
    error.message += options_.prometheus.selector.empty()
                         ? "; let it scrape kafka_exporter, rocketmq-exporter or gantry exporter, or try --example"
                         : " with this --selector";
    return in_context("Prometheus at " + address, std::move(error));
  }

  Result<survey::Matrix> query(const survey::Query& query) {
    if (timeouts_in_row_ >= kTimeoutsInRowMax) return fail(Errc::timeout, "Prometheus has stopped responding");
    std::set<std::string> warnings;
    query_slots_.acquire();
    auto matrix = read_prometheus_matrix(options_.prometheus, query, warnings);
    query_slots_.release();
    timeouts_in_row_ = !matrix && matrix.error().code == Errc::timeout ? timeouts_in_row_ + 1 : 0;
    const std::scoped_lock lock(mutex_);
    if (server_warnings_.empty()) server_warnings_ = std::move(warnings);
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
    survey::GroupResult result = survey::predict(history, options_.assumptions);
    const std::scoped_lock lock(mutex_);
    if (!history.failure.empty()) failures_.push_back(history.failure);
    results_.push_back(std::move(result));
    progress_.show(fmt::format("surveyed {} of {} groups", results_.size(), groups_));
  }

  const SurveyOptions& options_;
  const survey::RunQuery run_query_ = [this](const survey::Query& one) { return query(one); };
  SurveyProgress progress_;
  std::size_t groups_ = 0;
  std::counting_semaphore<> query_slots_{kQueriesAtOnce};
  std::atomic<int> timeouts_in_row_ = 0;
  std::mutex mutex_;  // for the members below
  std::vector<survey::GroupResult> results_;
  std::vector<std::string> failures_;
  std::set<std::string> server_warnings_;
};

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
  std::string text = fmt::format("{} from {}, {}\n{}\n", plural(std::ssize(survey.groups), "group"), survey.origin,
                                 survey::period_text(survey.grid), survey::headline(survey));
  if (const auto rows = survey::survey_rows(survey); rows.size() > 1) text += "\n" + to_table(rows);
  for (const std::string& line : survey::closing_lines(survey)) text += escape_line(line) + "\n";
  print(text);
}

Result<void> write_page(const std::string& path, std::string_view text, std::ios::openmode mode) {
  std::ofstream file(path, mode);
  file << text;
  file.close();
  if (file) return {};
  return fail(Errc::unavailable, "cannot write {}: {}", path, std::generic_category().message(errno));
}

}  // namespace

Result<void> run_survey(const SurveyOptions& options) {
  const std::string& path = options.report_file;
  if (!path.empty()) {
    // A survey takes minutes, so a wrong path must fail first.
    std::error_code ignored;
    const bool existed = std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
    if (auto writable = write_page(path, "", std::ios::app); !writable) return writable;
    if (!existed) std::filesystem::remove(path, ignored);
  }
  auto survey = options.is_example ? example_survey(options.assumptions) : PrometheusSurvey(options).run();
  if (!survey) return std::unexpected(survey.error());
  survey::rank(survey->groups);
  print_survey(*survey, options.format);
  return path.empty() ? Result<void>() : write_page(path, survey::survey_html(*survey), std::ios::trunc);
}

}  // namespace gantry::cli
