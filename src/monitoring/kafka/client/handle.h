// Owns one librdkafka client and turns its error codes into errors that name the cause. Internal to this folder.
#pragma once

#include <librdkafka/rdkafka.h>

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "kafka/client/client_context.h"
#include "kafka/model/cluster_state.h"
#include "kafka/model/owned.h"

namespace gantry::kafka {

using PartitionList = Owned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy>;

// How long a wait lasts before it checks for cancellation and connection errors.
inline constexpr int kWaitSliceMs = 100;

// A C array of librdkafka as a range.
template <class T>
std::span<T> items(T* first, auto count) {
  return {first, static_cast<std::size_t>(count)};
}

// librdkafka searches partition lists linearly for each entry, so one long list would take quadratic time.
std::vector<std::span<const TopicPartition>> split_into_requests(std::span<const TopicPartition> partitions);
PartitionList to_partition_list(std::span<const TopicPartition> partitions, std::int64_t offset);

class Handle {
 public:
  // Starts connecting in the background. `context` must outlive the handle.
  static Result<std::unique_ptr<Handle>> open(ClientContext& context, Properties properties);

  rd_kafka_t* client() const { return client_.get(); }
  rd_kafka_queue_t* queue() const { return queue_.get(); }  // for admin results or fetched records

  Result<void> refresh_token();
  // Refreshes the token. False if there is none or a login has failed: librdkafka would repeat the login without end,
  // so the handle must be closed.
  bool can_log_in();
  void poll_errors();                                       // updates the three below
  bool rejected() const { return rejection_.has_value(); }  // a TLS handshake or SASL login failed
  bool all_brokers_down() const { return all_brokers_down_; }
  Error error_of(rd_kafka_resp_err_t code) const;
  void forget_errors();

 private:
  explicit Handle(ClientContext& context) : context_(context), server_name_(context.settings.server_name) {}
  static void on_error(rd_kafka_t* client, int code, const char* reason, void* self);
  static int on_certificate(rd_kafka_t* client, const char* broker, std::int32_t broker_id, int* x509_error, int depth,
                            const char* der, std::size_t size, char* reason, std::size_t reason_size, void* self);

  ClientContext& context_;
  std::string server_name_;  // a copy, because a handle that is closing may outlive the context
  std::optional<std::string> rejection_;
  std::string network_error_;
  bool all_brokers_down_ = false;
  std::string token_;
  Owned<rd_kafka_t, rd_kafka_destroy> client_;
  Owned<rd_kafka_queue_t, rd_kafka_queue_destroy> queue_;  // must be destroyed before the client
};

}  // namespace gantry::kafka
