// gantry inject: adds the sidecar to manifests, as the chart gantry-sidecar does in the API server.
#include <cstdio>

#include "base/escape.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/output.h"
#include "cli/values.h"
#include "injection/manifests.h"

namespace gantry::cli {
namespace {

struct InjectOptions {
  std::vector<std::string> files;
  std::vector<std::string> defaults;
  injection::Options injection;
};

Result<injection::Values> parse_sidecar_defaults(const std::vector<std::string>& texts) {
  injection::Values defaults;
  for (const std::string& text : texts) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos) return fail(Errc::invalid_argument, "expected NAME=VALUE, got {:?}", text);
    defaults[text.substr(0, equals)] = text.substr(equals + 1);
  }
  if (const auto checked = injection::check_defaults(defaults); !checked) return std::unexpected(checked.error());
  return defaults;
}

// Prints nothing unless every file succeeds, so that `kubectl apply` in a pipe does not get half of them.
int run_inject(InjectOptions& options) {
  auto defaults = parse_sidecar_defaults(options.defaults);
  if (!defaults) return report(in_context("--default", defaults.error()));
  options.injection.defaults = std::move(*defaults);
  if (options.injection.image.empty()) return report({Errc::invalid_argument, "--image: expected an image's name"});

  std::string output;
  std::size_t labelled_pods = 0;
  for (const std::string& file : options.files) {
    const auto text = read_file_or_input(file);
    if (!text) return report(text.error());
    const auto injected = injection::inject_manifests(*text, file == "-" ? "standard input" : file, options.injection);
    if (!injected) return report(injected.error());
    for (const yaml::Problem& warning : injected->warnings) print_error("warning: " + escape_line(to_string(warning)));
    if (!output.empty() && !injected->text.starts_with("---")) output += "---\n";
    output += injected->text;
    labelled_pods += injected->labelled_pods;
  }
  if (labelled_pods == 0) {
    return report(
        {Errc::invalid_argument, fmt::format("no pod or pod template has the label {}: \"true\"", injection::kLabel)});
  }
  // Not print(), which escapes control characters.
  if (std::fwrite(output.data(), 1, output.size(), stdout) != output.size() || std::fflush(stdout) != 0)
    return report({Errc::unavailable, "cannot write to standard output"});
  return kDone;
}

}  // namespace

void declare_inject(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<InjectOptions>();
  options->injection.image = "gantry:" + invocation.version;
  command.add_option("-f,--file", options->files, "manifests in YAML or JSON; - for standard input")
      ->type_name("FILE")
      ->required();
  command.add_option("--image", options->injection.image, "the sidecar's image (default: gantry:VERSION)");
  command.add_option("--image-pull-policy", options->injection.pull_policy, "its pull policy")
      ->check(CLI::IsMember({"Always", "IfNotPresent", "Never"}))
      ->capture_default_str();
  command.add_option("--default", options->defaults, "a setting for pods without the annotation gantry-sidecar/NAME")
      ->type_name("NAME=VALUE");
  command.add_option("--extra-arg", options->injection.extra_args, "another flag for every sidecar, after an = sign")
      ->type_name("FLAG");
  command.callback([options, &invocation] { invocation.run = [options] { return run_inject(*options); }; });
}

}  // namespace gantry::cli
