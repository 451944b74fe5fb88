#include "messaging/system_properties.h"

#include <algorithm>
#include <array>

namespace gantry::messaging {

bool is_system_property(std::string_view name) {
  static constexpr auto kNames = std::to_array<std::string_view>({
      "1ST_POP_TIME",
      "ARRIVE_TIME",
      "BORN_TIMESTAMP",
      "BUYER_ID",
      "CHECK_IMMUNITY_TIME_IN_SECONDS",
      "CLUSTER",
      "CONSUME_START_TIME",
      "CORRECTION_FLAG",
      "CORRELATION_ID",
      "DELAY",
      "DLQ_ORIGIN_MESSAGE_ID",
      "DLQ_ORIGIN_TOPIC",
      "DUP_INFO",
      "EXTEND_UNIQ_INFO",
      "INNER_MULTI_QUEUE_OFFSET",
      "INSTANCE_ID",
      "KEYS",
      "MAX_OFFSET",
      "MAX_RECONSUME_TIMES",
      "MIN_OFFSET",
      "MQ2_FLAG",
      "MSG_REGION",
      "MSG_TYPE",
      "ORIGIN_MESSAGE_ID",
      "PGROUP",
      "POP_CK",
      "POP_CK_OFFSET",
      "PUSH_REPLY_TIME",
      "REAL_QID",
      "REAL_TOPIC",
      "RECONSUME_TIME",
      "REPLY_TO_CLIENT",
      "RETRY_TOPIC",
      "TAGS",
      "TIMER_DELAY_LEVEL",
      "TIMER_DELAY_MS",
      "TIMER_DELAY_SEC",
      "TIMER_DELIVER_MS",
      "TIMER_DEL_UNIQKEY",
      "TIMER_DEQUEUE_MS",
      "TIMER_ENQUEUE_MS",
      "TIMER_OUT_MS",
      "TIMER_ROLL_TIMES",
      "TRACE_CONTEXT",
      "TRACE_ON",
      "TRANSACTION_CHECK_TIMES",
      "TRANSFER_FLAG",
      "TRAN_MSG",
      "TRAN_PREPARED_QUEUE_OFFSET",
      "TTL",
      "UNIQ_KEY",
      "WAIT",
      "__BORNHOST",
      "__CRC32#",
      "__SHARDINGKEY",
      "__transactionId__",
  });
  static_assert(std::ranges::is_sorted(kNames));
  return std::ranges::binary_search(kNames, name);
}

}  // namespace gantry::messaging
