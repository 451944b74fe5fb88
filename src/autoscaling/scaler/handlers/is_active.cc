#include "net/clock.h"
#include "scaler/handlers/handlers.h"

namespace gantry::scaler {

boost::asio::awaitable<Result<bool>> is_active(Questions& questions, ScaledObjectRef ref) {
  auto trigger = parse_trigger(questions, ref);
  if (!trigger) co_return std::unexpected(trigger.error());
  pass_workload(questions, ref, **trigger);
  const std::int64_t began_ms = net::steady_now_ms();
  const auto read = co_await (*trigger)->read(questions.reader->reading_max_age(**trigger));
  Result<bool> active;
  if (!read) {
    active = std::unexpected(read.error());
  } else if (read->value.active) {
    active = *read->value.active;
  } else {
    const auto& metrics = read->value.metrics;
    active = fail(Errc::unavailable, "whether {}/{} is active is unknown: {}", ref.namespace_, ref.name,
                  metrics.empty() || metrics.front().value ? "nothing was read" : metrics.front().value.error());
  }
  record(questions, ref, &(*trigger)->info(), &read, active ? std::string() : active.error().message,
         net::steady_now_ms() - began_ms);
  co_return active;
}

}  // namespace gantry::scaler
