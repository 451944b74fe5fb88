#include "cli/main.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <string_view>
#include <vector>

#include "base/near_name.h"
#include "cli/bug_reports.h"
#include "cli/command_table.h"
#include "cli/help_text.h"
#include "cli/log_sink.h"
#include "cli/output.h"
#include "http/metrics_response.h"
#include "net/background_log.h"

namespace gantry::cli {

namespace {

// What to say of the first --option that the command which the words name does not have; "" when there is none.
std::string unknown_option(const CLI::App& root, int argc, char** argv) {
  const CLI::App* command = &root;
  std::string name_of_command = "gantry";
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--") break;
    if (!word.starts_with("--")) {
      const auto verbs = command->get_subcommands([&](const CLI::App* verb) { return verb->get_name() == word; });
      if (verbs.empty()) continue;
      command = verbs.front();
      name_of_command += " " + command->get_name();
      continue;
    }
    const std::string name(word.substr(0, word.find('=')));
    if (command->get_option_no_throw(name) != nullptr) continue;
    std::vector<std::string> names;
    for (const CLI::Option* option : command->get_options()) names.push_back(option->get_name());
    const std::vector<std::string_view> known(names.begin(), names.end());
    const std::string_view nearest = nearest_name(name, known);
    const std::string meant = nearest.empty() ? "" : fmt::format(" (did you mean {}?)", nearest);
    return fmt::format("there is no option {}{}; {} --help lists them", name, meant, name_of_command);
  }
  return {};
}

// How many words gantry itself reads: all up to `--exec CMD`.
int words_of_ours(int argc, char** argv) {
  for (int i = 1; i + 1 < argc; ++i) {
    if (std::string_view(argv[i]) == "--exec") return i + 2;
  }
  return argc;
}

// The chosen subcommand, if the command line has nothing but its name. Otherwise null.
const CLI::App* command_without_arguments(const CLI::App& root, int argc) {
  const CLI::App* command = &root;
  int names = 0;
  for (; !command->get_subcommands().empty(); ++names) command = command->get_subcommands().front();
  return names > 0 && names == argc - 1 ? command : nullptr;
}

// An ordinary exit would wait for the log's thread, for ever if nobody reads standard error.
int finish_log(int exit_code) {
  if (!net::flush_background_log()) std::_Exit(exit_code);
  return exit_code;
}

}  // namespace

int main(int words, char** argv, const char* version, const char* commit) {
  start_log();
  start_bug_reports(argv[0]);
  http::set_build_info(version, commit);
  try {
    CLI::App app("Gantry: autoscaling for Kafka and RocketMQ, and a RocketMQ proxy, controller and broker.", "gantry");
    Invocation invocation;
    invocation.version = version;
    invocation.commit = commit;
    const int argc = words_of_ours(words, argv);
    invocation.rest.assign(argv + argc, argv + words);
    declare_all(app, invocation);
    if (argc > 1 && argv[1][0] != '-' && std::ranges::none_of(commands(), [&](const Command& command) {
          return std::string_view(argv[1]) == command.name;
        })) {
      print_error(fmt::format("there is no command \"{}\"; gantry --help lists them", argv[1]));
      return kUsage;
    }
    try {
      app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
      if (error.get_exit_code() == 0) return app.exit(error) == 0 ? kDone : kUsage;  // --help, --version
      // what is missing is often there under a name that is not
      const bool is_missing = dynamic_cast<const CLI::RequiredError*>(&error) != nullptr;
      const bool is_unknown = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
      if (const auto why = is_missing || is_unknown ? unknown_option(app, argc, argv) : ""; !why.empty()) {
        print_error(why);
        return kUsage;
      }
      if (const CLI::App* command = is_missing ? command_without_arguments(app, argc) : nullptr) {
        print_error(error.what());
        std::fprintf(stderr, "\n%s", short_usage(*command).c_str());
        return kUsage;
      }
      app.exit(error);
      if (is_missing && argc != words) std::fprintf(stderr, "What follows --exec CMD belongs to CMD: put it last.\n");
      return kUsage;
    }
    if (wants_background_log(app)) net::start_background_log();
    const int code = finish_log(invocation.run ? invocation.run() : kUsage);
    if (code == kForced) {
      // stopped in the middle: what is still held by work that never ended cannot be taken apart in order
      std::fflush(nullptr);
      std::_Exit(code);
    }
    return code;
  } catch (const std::exception& error) {
    print_error(error.what());
    return finish_log(kFailed);
  }
}

}  // namespace gantry::cli
