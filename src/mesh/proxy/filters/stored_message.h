// Reads a stored message by its commit log offset, with VIEW_MESSAGE_BY_ID.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proxy/filters/filter.h"
#include "wire/signature.h"

namespace gantry::proxy {

struct StoredMessageQuery {
  std::int64_t offset = 0;
  // RocketMQ 5.5 denies a lookup whose topic is not the message's, so each denial leads to the next of these names.
  // There must be at least one. An empty name sends no topic.
  std::vector<std::string> topics;
  std::optional<std::string> broker;
  std::optional<wire::Credentials> signer;
};

// `done` gets the last response, as with FilterContext::call().
void read_stored_message(const FilterContext& context, StoredMessageQuery lookup, FilterContext::OnResponse done);

}  // namespace gantry::proxy
