#include "cli/log_sink.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <CLI/Validators.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <string>

#include "base/escape.h"
#include "net/fatal_error.h"

namespace gantry::cli {
namespace {

// A sink and not a formatter, because a role that sets its own pattern would replace the formatter.
class EscapingSink final : public spdlog::sinks::sink {
 public:
  void log(const spdlog::details::log_msg& message) override {
    const std::string text = escape_for_log({message.payload.data(), message.payload.size()});
    spdlog::details::log_msg escaped = message;
    escaped.payload = text;
    stderr_.log(escaped);
  }
  void flush() override { stderr_.flush(); }
  void set_pattern(const std::string& pattern) override { stderr_.set_pattern(pattern); }
  void set_formatter(std::unique_ptr<spdlog::formatter> formatter) override {
    stderr_.set_formatter(std::move(formatter));
  }

 private:
  spdlog::sinks::stderr_color_sink_mt stderr_;
};

// One object per line. It ignores patterns.
class JsonSink final : public spdlog::sinks::sink {
 public:
  JsonSink() {
    stderr_.set_formatter(std::make_unique<spdlog::pattern_formatter>(
        R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%v})", spdlog::pattern_time_type::utc));
  }
  void log(const spdlog::details::log_msg& message) override {
    const std::string text = escape_for_log({message.payload.data(), message.payload.size()});
    const std::string quoted = boost::json::serialize(boost::json::string_view(text));
    spdlog::details::log_msg escaped = message;
    escaped.payload = quoted;
    stderr_.log(escaped);
  }
  void flush() override { stderr_.flush(); }
  void set_pattern(const std::string& /*pattern*/) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter> /*formatter*/) override {}

 private:
  spdlog::sinks::stderr_color_sink_mt stderr_{spdlog::color_mode::never};
};

void set_log_format(const std::string& format) {
  if (format != "json") return;
  spdlog::default_logger()->sinks() = {std::make_shared<JsonSink>()};
  net::send_fatal_errors_to_log();
}

}  // namespace

void start_log() { spdlog::set_default_logger(spdlog::create<EscapingSink>("gantry")); }

void add_log_options(CLI::App& command) {
  const auto set_level = [](const std::string& level) { spdlog::set_level(spdlog::level::from_str(level)); };
  command.add_option_function<std::string>("--log-level", set_level, "least severe level to log (default: info)")
      ->check(CLI::IsMember({"debug", "info", "warn", "error"}))
      ->group("Logging");
  command.add_option_function<std::string>("--log-format", set_log_format, "format of the log (default: text)")
      ->check(CLI::IsMember({"text", "json"}))
      ->group("Logging");
}

// `gantry up` shares a terminal between its log and its status lines, which must stay in order.
bool wants_background_log(const CLI::App& root) {
  const CLI::App& command = *root.get_subcommands().at(0);
  const CLI::Option* check = command.get_option_no_throw("--check");
  const bool is_role = command.get_option_no_throw("--log-level") != nullptr && command.get_name() != "up";
  return is_role && command.get_subcommands().empty() && (check == nullptr || check->count() == 0);
}

}  // namespace gantry::cli
