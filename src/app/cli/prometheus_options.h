// The options with which `simulate`, `init` and `survey` reach a Prometheus.
#pragma once

#include <CLI/App.hpp>
#include <chrono>

#include "survey/queries.h"

namespace gantry::cli {

struct PrometheusLogin {
  std::string token_file;
  std::string user;
  std::string password_file;
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
  std::vector<std::string> headers;  // "NAME: VALUE"

  std::vector<std::string> files() const { return {token_file, password_file, ca_file, certificate_file, key_file}; }
};

struct PrometheusOptions {
  std::string url;  // empty: Prometheus is not used
  std::string query;
  std::string selector;                      // label matchers, without braces
  std::vector<std::string> request_options;  // NAME=VALUE, with the names of the Prometheus trigger
  PrometheusLogin login;
  std::chrono::microseconds range = std::chrono::days(14);
  std::chrono::microseconds step{0};  // zero: by the range
  std::chrono::microseconds retry_for = std::chrono::minutes(2);

  std::int64_t step_ms() const;
};

// Returns the option --prometheus. Without `query_help`, there is no --query.
CLI::Option* add_prometheus_options(CLI::App& command, PrometheusOptions& options, const std::string& help,
                                    const std::string& query_help);

void add_selector_option(CLI::App& command, PrometheusOptions& options);  // after add_prometheus_options()

Result<survey::Grid> prometheus_range(const PrometheusOptions& options);  // It ends now.

}  // namespace gantry::cli
