// What the proxy has to know of each kind of request: who answers it, and where it says which broker and topic it means. A new kind
// is a row in request_table.cc; what says it in its body is read in named_broker.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "wire/lite.h"

namespace gantry::proxy {

inline constexpr std::size_t kTopicBytesMax = 255;  // RocketMQ has no longer names: a longer one is not kept

using wire::request_code::kPopLiteMessage;

enum class AnsweredBy {
  name_server,
  name_server_admin,  // Rejected, unless there is one broker only: the embedded one is its own name server.
  any_broker,
  named_broker,     // the one that it names; when it names none, that of its topic, if it has only one
  broker_of_topic,  // any of them
  broker_of_group,  // any of those that the group's members tell of themselves; when that is not known, all together
  every_broker,     // all of its topic: a setting that must be the same on each
  every_cluster,    // one of its topic's brokers in each cluster, and their queues together
};

struct RequestKind {
  std::int32_t code = 0;
  AnsweredBy answered_by = AnsweredBy::named_broker;
  std::string_view topic_field = "topic";
  std::string_view broker_field = "bname";
  bool reads = false;              // a slave does it while there is no master
  std::string_view waits_field{};  // for how many ms it may be held until there are messages
};

// Of a code that has no row: for a broker, with the usual fields.
const RequestKind& kind_of(std::int32_t code);

// Whether it only reads a queue's offsets or a group's position in it.
bool is_offset_query(std::int32_t code);

// However often its client asks: who is refused one of these does again what it had done already, as receive a message twice, waits for a member that
// has left, holds its queues for lost, or begins them anew.
bool is_always_taken(std::int32_t code);

}  // namespace gantry::proxy
