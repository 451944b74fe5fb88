// Keeps one librdkafka handle connected to a cluster, and its metadata fresh. Every call blocks.
//
// librdkafka sends metadata requests and coordinator lookups to any broker that it is connected to, even one that no
// longer responds or has left the cluster. The only way to drop such a connection is to replace the handle. A new
// handle never completes its handshake with an unresponsive broker, so only requests for that broker wait for it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "kafka/client/client_context.h"
#include "kafka/client/handle_closer.h"
#include "kafka/model/known_brokers.h"

namespace gantry::kafka {

class ClusterConnection {
 public:
  ClusterConnection(ClientContext& context, std::shared_ptr<KnownBrokers> known);  // `context` must outlive it
  ~ClusterConnection();

  Result<void> connect();                            // does nothing while the handle is usable
  void replace_handle() { replace_handle_ = true; }  // at the next connect()
  void maintain_login();                             // see LagReader::maintain
  void disconnect();

  // Connects. The result is cached for a millisecond per partition in the cluster, at least 1 s and at most 30 s.
  // It connects again if the broker needs longer than `timeout`.
  Result<std::shared_ptr<const ClusterMetadata>> fresh_metadata(std::chrono::milliseconds timeout);

  // These two require a successful connect().
  Handle& handle() { return *link_.handle; }  // NOLINT(clang-analyzer-cplusplus.Move): it misses that check.
  const ClusterMetadata& metadata() const { return *link_.metadata; }

  Clock::time_point connected_at() const { return connected_at_; }

  // The time within which a healthy broker responds, including a new connection's handshakes.
  std::chrono::milliseconds usual_response_time() const;

 private:
  struct Link {
    std::unique_ptr<Handle> handle;
    std::shared_ptr<const ClusterMetadata> metadata;
  };

  Result<Link> open_cluster();
  Result<Link> open(const std::string& servers, Clock::time_point deadline);
  int fetch_metadata(Link& link, std::chrono::milliseconds timeout);  // returns librdkafka's error code
  void use(Link link);
  void metadata_changed();
  void verify_with_another_broker();

  ClientContext& context_;
  std::shared_ptr<KnownBrokers> known_;
  HandleCloser closer_;
  Link link_;
  bool replace_handle_ = false;
  Error connect_error_;
  Clock::time_point connect_again_at_{};
  Clock::time_point connected_at_{};
  Clock::time_point metadata_expires_at_{};
  std::optional<Clock::duration> round_trip_;  // of recent metadata requests, ignoring outliers
  int unverified_responses_ = 0;               // consecutive metadata responses from one broker
};

}  // namespace gantry::kafka
