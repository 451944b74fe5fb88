// Fills a batch with further POPs, if the memory limit has made the first one smaller than the client's request. Each POP
// is small enough for messages of the largest size, whatever the size of the earlier ones.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "messaging_server/message_stream.h"

namespace gantry::messaging_server {

struct BatchFill {
  std::shared_ptr<const ReceiveRequest> request;  // Its batch size is that of the first POP.
  std::string broker;
  std::int32_t wanted = 0;  // The client's batch size.
  // A POP for `count` messages that does not wait. `number` counts these from 1.
  std::function<wire::Command(std::int32_t count, int number)> pop_request;
};

// Ends the call as stream_messages() does. A POP that fails or takes a second leaves the batch incomplete.
void fill_and_stream(const ClientPtr& client, const CallPtr& call, BatchFill fill, wire::Command first_response);

}  // namespace gantry::messaging_server
