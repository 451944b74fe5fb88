#include "up/command.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <filesystem>

#include "base/escape.h"
#include "base/exit_code.h"
#include "base/json_text.h"
#include "broker/broker.h"
#include "net/early_signals.h"
#include "net/fatal_error.h"
#include "net/io_thread.h"
#include "net/output_file.h"
#include "net/shutdown.h"
#include "net/spawn.h"
#include "source_rocketmq/source.h"
#include "up/page.h"
#include "up/plan.h"
#include "up/problems.h"
#include "up/show.h"
#include "up/temporary_directory.h"
#include "up/terminal_view.h"
#include "workload/own_program.h"

namespace gantry::up {
namespace {

// Beyond Options::stop_timeout: by default everything stops within 2 s.
constexpr std::chrono::milliseconds kStopMargin{800};

int report_error(const Error& error) {
  net::print_fatal_error("gantry up", error.message);
  return exit_code_of(error);
}

// The embedded broker on a thread of its own, with its data.
class EmbeddedBroker {
 public:
  static Result<std::unique_ptr<EmbeddedBroker>> start(const Options& options) {
    std::unique_ptr<EmbeddedBroker> embedded(new EmbeddedBroker());
    broker::Config config;
    config.namesrv_host = options.namesrv_listen.host;
    config.namesrv_port = options.namesrv_listen.port;
    config.host = options.broker_listen.host;
    config.port = options.broker_listen.port;
    if (auto set = broker::set_advertised_address(config, options.advertised_host); !set)
      return std::unexpected(set.error());
    if (auto set = broker::set_grpc_address(config, options.grpc_listen); !set) return std::unexpected(set.error());
    // The dashboard starts later, and must get the port that it was given.
    if (config.grpc.is_default_listen && config.grpc.listen->port == options.http_port) config.grpc.listen.reset();
    config.data_directory = options.data_dir;
    config.flush = options.data_dir.empty() ? store::Flush::async : store::Flush::sync;
    if (options.data_dir.empty()) {
      auto temporary = TemporaryDirectory::create();
      if (!temporary) return std::unexpected(temporary.error());
      embedded->temporary_.emplace(std::move(*temporary));
      config.data_directory = embedded->temporary_->path();
    }
    embedded->thread_.start();
    auto started = embedded->thread_.call([&] { return broker::Broker::start(embedded->thread_.io(), config); });
    if (!started) return std::unexpected(started.error());
    embedded->broker_ = std::move(*started);
    return embedded;
  }

  ~EmbeddedBroker() {
    if (broker_)
      thread_.call([this] {
        broker_->stop();
        broker_.reset();
      });
    thread_.stop();
  }

  const std::string& name_server() const { return broker_->namesrv_address(); }

 private:
  EmbeddedBroker() : thread_("broker") {}

  std::optional<TemporaryDirectory> temporary_;  // outlives the broker
  net::IoThread thread_;
  std::unique_ptr<broker::Broker> broker_;
};

Result<std::shared_ptr<rocketmq::Cluster>> make_cluster(boost::asio::io_context& io, const Options& options,
                                                        const std::string& name_servers) {
  if (name_servers.empty()) return nullptr;
  rocketmq::ClusterConfig config;
  config.name_servers = name_servers;
  if (!options.access_key.empty()) config.credentials = wire::Credentials{options.access_key, options.secret_key};
  config.tls = options.tls;
  return rocketmq::Cluster::create(io, std::move(config));
}

Result<void> write_report(const Options& options, const Show& show, const Verdict& verdict) {
  boost::json::object report = to_json(show.history(), verdict);
  report["results"] = show.scoreboard().to_json(true);
  return net::write_output_file(options.report_file, json_text(report) + "\n", options.files);
}

int conclude(const Options& options, const Show& show) {
  const Verdict verdict = show.verdict();
  int exit_code = kDone;
  if (!options.report_file.empty()) {
    if (auto written = write_report(options, show, verdict); !written) exit_code = report_error(written.error());
  }
  for (const auto& [index, card] : show.scoreboard().cards()) std::printf("%s\n", card.summary().c_str());
  if (options.duration) {
    std::printf("%s: %s\n", verdict.ok ? "ok" : "not ok", escape_line(verdict.reason).c_str());
    if (!verdict.ok) exit_code = kFailed;
  }
  return exit_code;
}

// Said now, not after the minute that the run takes.
Result<void> check_report(const Options& options) {
  if (options.report_file.empty()) return {};
  const auto writable = net::check_output_file(options.report_file, options.files);
  if (writable) return {};
  return fail(Errc::invalid_argument, "--report: {}", writable.error().message);
}

// The embedded broker is plain and asks for no keys: settings for another cluster, which may come from the environment,
// are not for it.
Options settings_for(const Plan& plan, Options options) {
  if (!plan.embedded) return options;
  options.access_key.clear();
  options.secret_key.clear();
  options.tls.reset();
  options.worker_environment.clear();
  return options;
}

void point_workers_at_clusters(Plan& plan, const Options& options) {
  plan.worker_environment = options.environment;
  plan.worker_environment.insert(options.worker_environment.begin(), options.worker_environment.end());
  const auto point_at = [&plan](const ClusterKind& kind, const std::string& addresses, bool replaced) {
    if (replaced) apply_redirect(*plan.manifest, plan.redirect(kind, addresses));
    if (!addresses.empty()) plan.worker_environment[std::string(kind.variable)] = addresses;
  };
  point_at(kRocketmq, plan.name_servers, plan.embedded || options.name_servers);
  point_at(kKafka, plan.bootstrap_servers, options.bootstrap_servers.has_value());
}

// The absolute path, because a replica may have another working directory. Empty stays empty.
Result<std::string> ensure_directory(std::string_view flag, const std::string& path) {
  if (path.empty()) return path;
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (!error) std::filesystem::create_directories(absolute, error);
  if (error) return fail(Errc::invalid_argument, "{} {}: cannot be created: {}", flag, path, error.message());
  return absolute.string();
}

// Sets the plan's directories. The result owns the volumes if they are temporary.
Result<std::optional<TemporaryDirectory>> prepare_directories(Plan& plan, const Options& options) {
  auto logs = ensure_directory("--logs", options.log_dir);
  if (!logs) return std::unexpected(logs.error());
  auto volumes = ensure_directory("--volumes", options.volume_dir);
  if (!volumes) return std::unexpected(volumes.error());
  plan.log_dir = std::move(*logs);
  plan.volume_dir = std::move(*volumes);
  if (!plan.volume_dir.empty() || std::ranges::none_of(plan.manifest->deployments, workload::needs_volumes))
    return std::nullopt;
  auto temporary = TemporaryDirectory::create();
  if (!temporary) return std::unexpected(temporary.error());
  plan.volume_dir = temporary->path();
  return std::optional(std::move(*temporary));
}

// Fields of nearly every manifest, which nobody expects a local process to honour.
bool is_routine_field(std::string_view ignored) {
  constexpr std::string_view kEndings[] = {".automountServiceAccountToken",
                                           ".enableServiceLinks",
                                           ".image",
                                           ".imagePullPolicy",
                                           ".imagePullSecrets",
                                           ".resources.limits",
                                           ".securityContext",
                                           ".serviceName",
                                           ".volumeClaimTemplates[].spec"};
  return std::ranges::any_of(kEndings, [&](std::string_view ending) { return ignored.ends_with(ending); });
}

void print_notes(const Plan& plan, bool with_routine_fields) {
  for (const std::string& ignored : plan.manifest->ignored) {
    if (with_routine_fields || !is_routine_field(ignored))
      std::printf("ignored locally: %s\n", escape_line(ignored).c_str());
  }
  for (const std::string& note : plan.manifest->notes) std::printf("note: %s\n", escape_line(note).c_str());
  if (!plan.generator_off.empty()) std::printf("%s\n", plan.generator_off.c_str());
}

void print_addresses(const std::string& url, const Plan& plan) {
  std::printf("page         %s\n", url.c_str());
  if (!plan.name_servers.empty()) {
    std::printf("name server  %s%s\n", plan.name_servers.c_str(), plan.embedded ? " (embedded, single node)" : "");
  }
  if (!plan.bootstrap_servers.empty()) std::printf("kafka        %s\n", plan.bootstrap_servers.c_str());
  if (!plan.volume_dir.empty()) std::printf("volumes      %s\n", plan.volume_dir.c_str());
  std::printf("Press Ctrl-C to stop\n\n");
  std::fflush(stdout);
}

int run_show(const Options& options, Plan plan) {
  if (auto writable = check_report(options); !writable) return report_error(writable.error());
  net::defer_stop_signals();
  boost::asio::io_context io(1);
  std::unique_ptr<EmbeddedBroker> embedded;
  if (plan.embedded) {
    auto started = EmbeddedBroker::start(options);
    if (!started)
      return report_error(
          in_context("embedded broker (other addresses: --namesrv-listen, --listen; data: --data)", started.error()));
    embedded = std::move(*started);
    plan.name_servers = embedded->name_server();
  }
  const Options settings = settings_for(plan, options);
  point_workers_at_clusters(plan, settings);
  const auto temporary_volumes = prepare_directories(plan, options);
  if (!temporary_volumes) return report_error(temporary_volumes.error());
  auto cluster = make_cluster(io, settings, plan.name_servers);
  if (!cluster) return report_error(cluster.error());
  triggers::SourceTable sources = options.sources;
  if (*cluster) sources.put(source_rocketmq::source_type_on(*cluster));
  print_notes(plan, false);

  auto created = Show::create(io, std::move(plan), *cluster, std::move(sources));
  if (!created) return report_error(created.error());
  Show& show = **created;
  Page page(io, options.http_host, options.http_port, show, Program{options.version, workload::own_command()});
  if (auto started = page.start(); !started) {
    return report_error(in_context("dashboard (change its address with --http HOST:PORT)", started.error()));
  }
  print_addresses(page.url(), show.plan());

  TerminalView view;
  ProblemLog problem_log;
  bool stopping = false;
  net::Shutdown* listening = nullptr;
  const auto stop = [&] {
    if (stopping) return;
    stopping = true;
    boost::asio::co_spawn(io, show.stop(options.stop_timeout), [&](const std::exception_ptr& escaped) {
      net::log_escaped("the stop of gantry up", escaped);
      page.stop();
      if (listening != nullptr) listening->finish();
      io.stop();
    });
  };
  net::Shutdown shutdown(
      io,
      [&](int) {
        show.interrupted();
        stop();
      },
      options.stop_timeout + kStopMargin);
  listening = &shutdown;
  boost::asio::steady_timer end(io);
  if (options.duration) {
    end.expires_after(*options.duration);
    end.async_wait([&](boost::system::error_code error) {
      if (!error) stop();
    });
  }
  int absorbed_samples = 0;
  show.on_sample = [&] {
    if (stopping) return;
    problem_log.update(problems_of(show));
    view.update(show);
    page.push();
    // two samples in a row, so that the record shows that it stayed so
    absorbed_samples = show.absorbed() ? absorbed_samples + 1 : 0;
    if (options.duration && (absorbed_samples >= 2 || !show.load_error().empty())) stop();
  };
  show.start();
  io.run();
  show.join();
  view.finish();
  const int exit_code = conclude(options, show);
  return shutdown.forced() ? kForced : exit_code;
}

}  // namespace

int run(const Options& options) {
  // a line of the log wipes the status line away, which is drawn anew below it
  if (::isatty(STDOUT_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1)
    spdlog::set_pattern("\r\033[K[%Y-%m-%d %H:%M:%S.%e] [%n] [%^%l%$] %v");
  auto plan = make_plan(options);
  if (!plan) return report_error(plan.error());
  if (options.check) {
    print_notes(*plan, true);
    std::printf("ok: the manifest is valid; nothing was started\n");
    return kDone;
  }
  return run_show(options, std::move(*plan));
}

}  // namespace gantry::up
