#include "controller/storage/java_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <vector>

#include "base/shell_word.h"

namespace gantry::controller {

namespace {

// DLedger keeps its files in dledger-SELF_ID. JRaft keeps log, raft_meta and snapshot directly in the store.
std::optional<JavaStore> java_store_in(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    std::error_code ignored;
    if (!entry->is_directory(ignored)) continue;
    if (name.starts_with("dledger-")) return JavaStore{"DLedger", entry->path().string()};
    if (name == "raft_meta") return JavaStore{"JRaft", directory};
  }
  return std::nullopt;
}

}  // namespace

std::optional<JavaStore> find_java_store(const Config& config) {
  if (auto store = java_store_in(config.java_store_path)) return store;
  return java_store_in(config.data_directory);
}

std::string import_advice(const Config& config) {
  std::vector<std::string> addresses;
  addresses.reserve(config.peers.size());
  for (const Peer& peer : config.peers) addresses.push_back(net::to_string(peer.endpoint));
  return fmt::format(
      "with the Java controllers running (if they are stopped and Gantry never managed these brokers, stop Gantry "
      "and start them again), run "
      "`gantry controller import --from {0} --endpoints {0} --namesrv NAMESRV_HOST:9876` and follow its prompts; "
      "see docs/failover/controller-migration.md",
      as_shell_word(fmt::to_string(fmt::join(addresses, ";"))));
}

}  // namespace gantry::controller
