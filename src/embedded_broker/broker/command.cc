#include "broker/command.h"

#include <spdlog/spdlog.h>

#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <optional>

#include "base/exit_code.h"
#include "broker/broker.h"
#include "broker/fixture.h"
#include "net/early_signals.h"
#include "net/fatal_error.h"
#include "net/open_files.h"
#include "net/run_loop.h"
#include "net/shutdown.h"
#include "net/unused_memory.h"

namespace gantry::broker {

int run_broker(const Config& config) {
  net::raise_open_files_max();
  net::defer_stop_signals();
  boost::asio::io_context io(1);
  std::optional<net::Shutdown> shutdown;  // Outlives the fixture, so that a late signal cannot end its cleanup.
  Fixture fixture(io);
  Config prepared = config;
  const Result<void> ready = config.is_fixture ? fixture.prepare(prepared) : Result<void>();
  auto broker = ready ? Broker::start(io, std::move(prepared)) : std::unexpected(ready.error());
  if (!broker) {
    net::print_fatal_error("gantry broker", broker.error().message);
    return exit_code_of(broker.error());
  }
  spdlog::info("broker: single node without replication, for development, CI and edge sites");
  spdlog::info("broker: name server {}, broker {} ({} of {}), data {}, flush {}", (*broker)->namesrv_address(),
               (*broker)->address(), config.broker_name, config.cluster_name, (*broker)->data_directory(),
               config.flush == store::Flush::sync ? "sync" : "async");
  if (const std::string grpc = (*broker)->grpc_address(); !grpc.empty())
    spdlog::info("broker: serves gRPC clients on {}", grpc);
  net::UnusedMemory unused(io);
  shutdown.emplace(io, [&](int signal) {
    spdlog::info("broker: signal {}, stopping", signal);
    unused.stop();
    fixture.stop();
    (*broker)->stop();
    shutdown->finish();
  });
  if (config.is_fixture) fixture.announce(**broker);
  net::run_loop(io, "broker");
  broker->reset();
  return shutdown->forced() ? kForced : kDone;
}

}  // namespace gantry::broker
