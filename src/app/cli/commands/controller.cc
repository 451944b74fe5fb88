// gantry controller: the options of a controller, from the Java controller's properties or one by one.
#include <spdlog/spdlog.h>

#include <cstdlib>

#include "cli/commands/controller_import.h"
#include "cli/commands/controller_operations.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/setting_options.h"
#include "cli/user_file.h"
#include "controller/command.h"
#include "controller/config/config_file.h"
#include "controller/config/java_properties.h"
#include "controller/config/peer_list.h"
#include "controller/preflight.h"
#include "net/text_file.h"
#include "net/watched_keys.h"

namespace gantry::cli {
namespace {

struct ControllerOptions {
  controller::Config config;
  std::string config_file;
  bool check = false;
  std::string properties;
  std::string peers = "n0-127.0.0.1:9878";
  std::vector<std::string> users;
  std::vector<std::string> user_files;
};

std::string default_data(const std::string& self) {
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && *state == '/')
    return fmt::format("{}/gantry/controller-{}", state, self);
  const char* home = std::getenv("HOME");
  return fmt::format("{}/.local/state/gantry/controller-{}", home != nullptr ? home : "/tmp", self);
}

struct FromProperties {
  controller::Config config;
  std::size_t misspelt = 0;  // unknown names that are nearly known ones
};

Result<FromProperties> from_properties(const std::string& file) {
  auto text = net::read_text_file(file);
  if (!text) return std::unexpected(text.error());
  auto java = controller::read_java_properties(*text, file);
  if (!java) return std::unexpected(java.error());
  for (const auto& left : java->without_effect) {
    spdlog::info("{}:{}: {} has no effect here: {}", file, left.line, left.name,
                 left.advice.empty() ? "it is for the Java process, or for the other form of the file" : left.advice);
  }
  for (const std::string& warning : java->warnings) spdlog::warn("{}", warning);
  FromProperties read{std::move(java->config)};
  for (const auto& left : java->unknown) {
    if (!left.advice.empty()) ++read.misspelt;
    spdlog::warn("{}:{}: {} is unknown, here and to the Java controller{}{}", file, left.line, left.name,
                 left.advice.empty() ? "" : ": ", left.advice);
  }
  return read;
}

Result<void> read_peers_option(ControllerOptions& options) {
  controller::Config& config = options.config;
  auto peers = controller::parse_peers(options.peers);
  if (!peers) return std::unexpected(in_context("--peers", peers.error()));
  config.peers = std::move(*peers);
  if (config.peers.empty())
    return fail(Errc::invalid_argument, "--peers: expected all controllers, as n0-host:port;n1-host:port");
  if (config.own()) return {};
  std::string names;
  for (const auto& peer : config.peers) names += fmt::format("{}{}", names.empty() ? "" : ", ", peer.name);
  return fail(Errc::invalid_argument, "--self: expected one of the names in --peers ({}), got \"{}\"", names,
              config.self);
}

Result<void> read_broker_user(controller::Config& config) {
  if (config.broker_user_file.empty()) return {};
  const auto users = read_users({}, {config.broker_user_file});
  if (!users) {
    constexpr std::string_view kOtherFlag = "--user-file";
    std::string_view message = users.error().message;
    if (message.starts_with(kOtherFlag)) message.remove_prefix(kOtherFlag.size());
    return fail(users.error().code, "--broker-user-file{}", message);
  }
  if (users->size() != 1) {
    return fail(Errc::invalid_argument, "--broker-user-file: expected one key in {}, got {}", config.broker_user_file,
                users->size());
  }
  config.broker_user = users->front();
  return {};
}

// The first `fixed` operators do not come from key files.
void watch_key_files(ControllerOptions& options, std::ptrdiff_t fixed) {
  controller::Config& config = options.config;
  auto operators = watch_user_files({config.operators.begin(), config.operators.begin() + fixed}, options.user_files);
  net::WatchedKeys broker_user("--broker-user-file", {config.broker_user_file});
  config.reload_keys = [operators, broker_user](controller::Config& running) mutable {
    const auto changed = operators();
    if (changed) running.operators = *changed;
    return broker_user.reload([&] { return read_broker_user(running); }) || changed;
  };
}

// Flags override a file; only operators are added to those of the file. Returns FromProperties::misspelt.
Result<std::size_t> complete_config(CLI::App& command, ControllerOptions& options) {
  controller::Config& config = options.config;
  std::size_t misspelt = 0;
  if (!options.properties.empty()) {
    auto read = from_properties(options.properties);
    if (!read) return std::unexpected(read.error());
    misspelt = read->misspelt;
    config = std::move(read->config);
  } else if (!options.config_file.empty()) {
    const auto text = net::read_text_file(options.config_file);
    auto read = text ? controller::parse_config(*text, options.config_file) : std::unexpected(text.error());
    if (!read) return std::unexpected(read.error());
    config = std::move(*read);
  } else {
    if (command.count("--self") == 0) config.self = "n0";
    if (auto read = read_peers_option(options); !read) return std::unexpected(read.error());
  }
  apply_flags_again(command, controller::settings_of(config));
  if (options.properties.empty()) {
    if (config.self.empty())
      return fail(Errc::invalid_argument, "{}: expected self, or the option --self", options.config_file);
    if (config.data_directory.empty()) config.data_directory = default_data(config.self);
  }
  const auto users = read_users(options.users, options.user_files);
  if (!users) return std::unexpected(users.error());
  const std::ptrdiff_t fixed = std::ssize(config.operators) + std::ssize(options.users);
  config.operators.insert(config.operators.end(), users->begin(), users->end());
  watch_key_files(options, fixed);
  if (auto read = read_broker_user(config); !read) return std::unexpected(read.error());
  return misspelt;
}

int check(const controller::Config& config, std::size_t misspelt) {
  if (auto checked = controller::check_config(config); !checked) return report(checked.error());
  const controller::Plan plan = controller::plan_of(config);
  for (const std::string& step : plan.steps) fmt::print("{}\n", step);
  for (const std::string& warning : plan.warnings) fmt::print(stderr, "warning: {}\n", warning);
  if (plan.refused) return report(*plan.refused);
  if (misspelt > 0) {
    return report({Errc::invalid_argument,
                   "the properties have names that are unknown, and nearly known ones (see above): "
                   "correct them; a start would go on without"});
  }
  fmt::print("{}\n",
             plan.import_pending ? "the configuration is valid, but failover needs the import (see above)" : "ok");
  return 0;
}

}  // namespace

void declare_controller(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<ControllerOptions>();
  const std::string user_help = fmt::format(
      "ACCESS_KEY:SECRET_KEY of an operator; only operators may then {}; may be repeated", controller::kOperatorsMay);
  using settings::text_of;
  add_settings(
      command,
      {{"--properties", "the Java controller's properties file (to migrate its state, see `import`)",
        text_of(options->properties)},
       {"--config", "YAML configuration file; command-line options override it (--FLAG=false turns a flag off)",
        text_of(options->config_file)},
       {"--peers", "all controllers: n0-host:port;n1-host:port;n2-host:port", text_of(options->peers), "", "", "--config"},
       {"--user", user_help, settings::List{settings::store_list(options->users)}},
       user_file_setting(options->user_files),
       {"--check", "validate the configuration, print what a start would do, and exit", settings::toggle(options->check)}});
  add_settings(command, controller::settings_of(options->config));
  command.get_option("--properties")->excludes("--config", "--self", "--peers", "--group");
  declare_controller_operations(command, invocation);
  declare_controller_import(command, invocation);
  command.require_subcommand(0, 1);
  command.callback([options, &command, &invocation] {
    if (!command.get_subcommands().empty()) return;  // a verb, not a controller to be run
    invocation.run = [options, &command] {
      const auto misspelt = complete_config(command, *options);
      if (!misspelt) return report(misspelt.error());
      return options->check ? check(options->config, *misspelt) : controller::run_controller(options->config);
    };
  });
}

}  // namespace gantry::cli
