// The proxy's files of ACCESS_KEY:SECRET_KEY lines.
#pragma once

#include "net/watched_keys.h"
#include "proxy/config/config.h"

namespace gantry::proxy {

// Each reads the file that `config` names into it. After an error, which quotes no key, `config` is unchanged.
Result<void> load_own_key(Config& config);
Result<void> load_grpc_keys(Config& config);
Result<void> load_consumer_keys(Config& config);

class KeyFiles {
 public:
  explicit KeyFiles(Config& config) : config_(config) {}

  bool is_empty() const;
  // Updates the configuration from the files that have changed, and returns whether there were any.
  bool reload();

 private:
  Config& config_;
  net::WatchedKeys own_{"--acl-credentials", {config_.acl.credentials_file}};
  net::WatchedKeys grpc_{"--grpc-credentials", {config_.grpc_users_file}};
  net::WatchedKeys consumers_{"--pull-via-pop-credentials", {config_.pull_via_pop.users_file}};
};

}  // namespace gantry::proxy
