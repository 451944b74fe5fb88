#include "rpc/call.h"

#include "rpc/connection.h"

namespace gantry::rpc {

void Call::send(std::string_view message) {
  if (!is_open()) return;
  auto connection = connection_.lock();
  if (!connection) return;
  unsent_.erase(0, std::exchange(sent_, 0));
  if (!is_writable() || !connection->unsent_bytes_.take(kPrefixBytes + message.size()))
    return connection->give_up(*this);
  append_message(message, unsent_);
  if (response_status_ != nullptr) {
    if (const std::string_view status = response_status_(message); !status.empty()) last_response_status_ = status;
  }
  connection->submit(*this);
}

void Call::resume_reading() {
  if (!std::exchange(paused_, false)) return;
  if (auto connection = connection_.lock()) connection->resume_reading(stream_);
}

void Call::finish(Status status) {
  if (!is_open()) return;
  finished_ = true;
  status_ = std::move(status);
  if (auto connection = connection_.lock()) connection->submit(*this);
}

}  // namespace gantry::rpc
