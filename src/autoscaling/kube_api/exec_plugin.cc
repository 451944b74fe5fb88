#include "kube_api/exec_plugin.h"

#include <absl/time/time.h>
#include <unistd.h>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/json_members.h"
#include "base/rfc3339.h"
#include "kube_api/client.h"

namespace gantry::kube_api {
namespace {

constexpr std::size_t kPluginOutputBytesMax = 1024 * 1024;
constexpr std::chrono::seconds kPluginIntervalMin{1};
constexpr std::chrono::seconds kExpiryMargin{10};  // A credential must outlast the request that uses it.

workload::Command plugin_command(const ExecConfig& config) {
  workload::Command command;
  command.file = config.argv.front();
  command.argv = config.argv;
  command.shares_errors = true;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string inherited = *entry;
    if (!config.environment.contains(inherited.substr(0, inherited.find('='))))
      command.environment.push_back(inherited);
  }
  for (const auto& [name, value] : config.environment) command.environment.push_back(fmt::format("{}={}", name, value));
  return command;
}

}  // namespace

Result<ExecCredential> parse_exec_credential(std::string_view output, std::string_view api_version) {
  const auto object = parse_object(output);
  const boost::json::object* status = object ? object_in(*object, "status") : nullptr;
  if (status == nullptr || text_in(*object, "kind") != "ExecCredential" ||
      text_in(*object, "apiVersion") != api_version)
    return fail(Errc::unauthenticated, "expected an ExecCredential of {} as JSON on standard output", api_version);
  ExecCredential credential;
  credential.token = text_in(*status, "token");
  credential.certificate = text_in(*status, "clientCertificateData");
  credential.key = text_in(*status, "clientKeyData");
  if (credential.certificate.empty() != credential.key.empty() || (credential.token.empty() && credential.key.empty()))
    return fail(Errc::unauthenticated, "expected a token, or both clientCertificateData and clientKeyData");
  if (std::ranges::any_of(credential.token, [](unsigned char c) { return c < ' '; }))
    return fail(Errc::unauthenticated, "the token contains a control character");
  if (const std::string_view expiry = text_in(*status, "expirationTimestamp"); !expiry.empty()) {
    const auto expires_ms = parse_rfc3339_ms(expiry);
    if (!expires_ms)
      return fail(Errc::unauthenticated, "expirationTimestamp: expected a time such as 2030-01-31T12:00:00Z");
    // A plain conversion would overflow after the year 2262.
    credential.expires_at = absl::ToChronoTime(absl::FromUnixMillis(*expires_ms));
  }
  return credential;
}

boost::asio::awaitable<Result<ExecCredential>> ExecPlugin::credential() {
  if (needs_run()) start();
  if (process_) {
    boost::system::error_code cancelled;
    co_await deadline_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, cancelled));
    if (!cancelled && process_) finish(fail(Errc::timeout, "timed out after {} ms", config_.timeout.count()));
  }
  co_return result_;
}

void ExecPlugin::invalidate() {
  if (result_) result_->expires_at = {};
}

void ExecPlugin::stop() {
  finish(fail(Errc::cancelled, "shutting down"));
  next_run_ = std::chrono::steady_clock::time_point::max();
}

bool ExecPlugin::needs_run() const {
  if (process_ || std::chrono::steady_clock::now() < next_run_) return false;
  return !result_ || std::chrono::system_clock::now() + kExpiryMargin >= result_->expires_at;
}

void ExecPlugin::start() {
  workload::Process::Handlers handlers;
  handlers.on_output = [this](std::string_view bytes) {
    if (output_.size() > kPluginOutputBytesMax) return process_->kill();
    output_ += bytes;
  };
  handlers.on_exit = [this](const workload::Exit& exit) { on_exit(exit); };
  auto process = workload::Process::start(io_, plugin_command(config_), std::move(handlers));
  if (!process) return finish(std::unexpected(process.error()));
  process_ = std::move(*process);
  deadline_.expires_after(config_.timeout);
}

void ExecPlugin::on_exit(const workload::Exit& exit) {
  if (output_.size() > kPluginOutputBytesMax) return finish(fail(Errc::unauthenticated, "printed more than 1 MiB"));
  if (exit.code == 0) return finish(parse_exec_credential(output_, config_.api_version));
  const std::string hint = exit.not_found && !config_.install_hint.empty() ? "; " + config_.install_hint : "";
  finish(fail(Errc::unauthenticated, "{}{}", workload::to_string(exit), hint));
}

void ExecPlugin::finish(Result<ExecCredential> result) {
  if (!result)
    result = fail(Errc::unauthenticated, "credential plugin {}: {}", config_.argv.front(), result.error().message);
  result_ = std::move(result);
  if (process_) process_->abandon();
  process_.reset();
  output_.clear();
  next_run_ = std::chrono::steady_clock::now() + kPluginIntervalMin;
  deadline_.cancel();
}

}  // namespace gantry::kube_api
