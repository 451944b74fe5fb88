#include "broker/fixture.h"

#include <sys/stat.h>
#include <unistd.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

namespace gantry::broker {

Fixture::~Fixture() { remove_directory(); }

void Fixture::remove_directory() const {
  std::error_code ignored;
  if (!directory_.empty()) std::filesystem::remove_all(directory_, ignored);
}

Result<void> Fixture::prepare(Config& config) {
  if (!config.data_directory.empty()) return {};
  std::error_code error;
  std::string path = std::filesystem::temp_directory_path(error) / "gantry-broker-XXXXXX";
  if (!error && ::mkdtemp(path.data()) == nullptr) error = {errno, std::generic_category()};
  if (error) return fail(Errc::unavailable, "cannot create a temporary directory: {}; check TMPDIR", error.message());
  config.data_directory = directory_ = path;
  return {};
}

void Fixture::announce(const Broker& broker) {
  // The test's end also closes the pipes that we log to, and the directory must still be removed.
  (void)std::signal(SIGPIPE, SIG_IGN);
  boost::json::object addresses{{"namesrv", broker.namesrv_address()},
                                {"broker", broker.address()},
                                {"grpc", nullptr},
                                {"data", broker.data_directory()}};
  if (const std::string grpc = broker.grpc_address(); !grpc.empty()) addresses["grpc"] = grpc;
  (void)std::puts(boost::json::serialize(addresses).c_str());
  (void)std::fflush(stdout);

  struct stat input{};
  if (::fstat(STDIN_FILENO, &input) != 0 || !(S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode))) return;
  boost::system::error_code error;
  input_.assign(STDIN_FILENO, error);  // NOLINT(bugprone-unused-return-value): it sets `error`.
  if (!error) read_input();
}

void Fixture::read_input() {
  input_.async_read_some(boost::asio::buffer(discarded_), [this](const boost::system::error_code& error, std::size_t) {
    if (!input_.is_open()) return;
    if (!error) return read_input();
    (void)::kill(::getpid(), SIGTERM);
  });
}

void Fixture::stop() {
  boost::system::error_code ignored;
  input_.close(ignored);  // NOLINT(bugprone-unused-return-value): there is nothing to do about a failed close.
  // The store's last sync can outlast the stop's time limit on a busy disk, and then no destructor runs.
  remove_directory();
}

}  // namespace gantry::broker
