#include <spdlog/spdlog.h>

#include "base/escape.h"
#include "net/clock.h"
#include "rocketmq/identity.h"
#include "scaler/handlers/handlers.h"

namespace gantry::scaler {

void record(Questions& questions, const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger,
            const Result<triggers::TriggerRead>* read, const std::string& error, std::int64_t took_ms) {
  const auto change = questions.objects->record(ref, trigger, read, error, net::unix_now_ms(), took_ms);
  if (change == ScaledObjects::Change::none) return;
  const bool is_notice = change == ScaledObjects::Change::notice;
  const auto left_out = (is_notice ? questions.notice_log_limit : questions.log_limit).admit();
  if (!left_out) return;
  std::string about = fmt::format("scaler: {}/{}", ref.namespace_, ref.name);
  if (trigger != nullptr && trigger->topics.empty()) {
    about += fmt::format(" ({})", trigger->source);
  } else if (trigger != nullptr) {
    about += fmt::format(" ({} by {})", fmt::join(trigger->topics, ", "), trigger->consumer_group);
  }
  const std::string others = *left_out == 0 ? "" : fmt::format(" (and {} lines about others)", *left_out);
  if (change == ScaledObjects::Change::fails) {
    spdlog::warn("{}: {}{}", about, error, others);
  } else if (is_notice) {
    spdlog::warn("{}: {}{}", about, escape_line(notice_of(*trigger, **read)), others);
  } else {
    spdlog::info("{}: well again{}", about, others);
  }
}

}  // namespace gantry::scaler
