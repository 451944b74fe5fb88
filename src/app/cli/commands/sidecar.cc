// gantry sidecar: what an injected pod runs besides the proxy. The image has no shell, HTTP client or nft.
#include "base/parse_number.h"
#include "base/trim.h"
#include "capture/nftables.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/output.h"
#include "cli/page_request.h"
#include "http/client.h"

namespace gantry::cli {
namespace {

struct SidecarOptions {
  std::string admin = "127.0.0.1:19901";
  bool needs_routes = false;
  std::vector<std::string> redirects;
  capture::Exemptions exempt;
};

// The kubelet shows a failed probe's output in the pod's events.
boost::asio::awaitable<int> run_sidecar_probe(std::string url) {
  http::GetOptions request;
  request.timeout = std::chrono::seconds(4);  // Below the probes' own timeouts.
  const auto response = co_await http::get(std::move(url), std::move(request));
  if (response && response->status == 200) co_return kDone;
  print_error(fmt::format("the proxy is not ready: {}",
                          response ? trimmed(response->body) : std::string_view(response.error().message)));
  co_return kFailed;
}

int run_sidecar_capture(const SidecarOptions& options) {
  std::vector<capture::Redirect> redirects;
  for (const std::string_view text : options.redirects) {
    const std::size_t colon = text.find(':');
    capture::Redirect& redirect = redirects.emplace_back();
    if (colon == std::string_view::npos || !parse_number(text.substr(0, colon), redirect.from_port) ||
        !parse_number(text.substr(colon + 1), redirect.to_port) || redirect.from_port == 0 || redirect.to_port == 0) {
      return report(
          {Errc::invalid_argument, fmt::format("--redirect: expected two ports, such as 9876:19876, got {:?}", text)});
    }
  }
  if (const auto installed = capture::install_redirects(redirects, options.exempt); !installed)
    return report(installed.error());
  for (const capture::Redirect& redirect : redirects)
    print(fmt::format("connections to port {} now go to local port {}\n", redirect.from_port, redirect.to_port));
  return kDone;
}

}  // namespace

void declare_sidecar(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<SidecarOptions>();
  command.require_subcommand(1);

  CLI::App& probe = *command.add_subcommand("probe", "exit with 0 if the proxy responds");
  probe.add_option("--admin", options->admin, "the proxy's admin address")->capture_default_str();
  probe.add_flag("--ready", options->needs_routes, "also require that it knows its brokers");
  probe.callback([options, &invocation] {
    invocation.run = [options] {
      return run_to_end(
          run_sidecar_probe(page_url(options->admin) + (options->needs_routes ? "/ready" : "/listeners")));
    };
  });

  CLI::App& capture =
      *command.add_subcommand("capture", "redirect this network namespace's outgoing connections to the proxy");
  capture.add_option("--redirect", options->redirects, "a destination port, and the local port that replaces it")
      ->type_name("FROM:TO")
      ->required();
  capture
      .add_option("--exempt-user", options->exempt.sidecar_user,
                  "the proxy's user ID, whose connections are not redirected")
      ->required();
  capture
      .add_option("--mesh-user", options->exempt.mesh_user,
                  "the user ID of a service mesh's sidecar, which is also exempt")
      ->capture_default_str();
  capture.callback([options, &invocation] { invocation.run = [options] { return run_sidecar_capture(*options); }; });
}

}  // namespace gantry::cli
