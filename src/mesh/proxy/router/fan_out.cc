#include "proxy/router/fan_out.h"

#include <algorithm>
#include <chrono>

#include "proxy/protocol/responses.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace {

// A client has given up after 3 s.
constexpr std::chrono::milliseconds kAllPatience{2'500}, kOnePatience{1'500};

}  // namespace

std::optional<Error> drop_barred(std::vector<BrokerAt>& brokers, const ActiveRequest& request) {
  if (!request.barred_brokers || brokers.empty()) return std::nullopt;
  const std::string first = brokers.front().name;
  std::erase_if(brokers, [&](const BrokerAt& broker) { return request.is_barred_from(broker.name); });
  return brokers.empty() ? std::optional(barred_from(first)) : std::nullopt;
}

boost::asio::awaitable<Result<void>> wait_for_admission(BrokerPool& pool, std::vector<BrokerAt> brokers) {
  for (const BrokerAt& broker : brokers) {
    if (!pool.gate || broker.address.empty()) continue;
    auto admitted = co_await pool.gate->wait_for_admission(broker.address);
    if (!admitted) co_return admitted;
  }
  co_return Result<void>();
}

boost::asio::awaitable<Result<FannedOut>> fan_out(BrokerPool& pool, wire::Command request,
                                                  std::vector<BrokerAt> brokers) {
  if (brokers.empty()) co_return fail(Errc::unavailable, "no broker is available");
  const auto deadline = std::chrono::steady_clock::now() + kAllPatience;
  const auto admitted = co_await wait_for_admission(pool, brokers);
  if (!admitted) co_return std::unexpected(admitted.error());
  FannedOut all;
  for (const BrokerAt& broker : brokers) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto time = std::clamp(left, std::chrono::milliseconds(1), kOnePatience);
    auto answer = co_await pool.shared.call(broker.address, request, time);
    if (!answer) co_return std::unexpected(in_context("broker " + broker.name, answer.error()));
    if (answer->code == wire::response_code::kSuccess) {
      all.answers.push_back({broker.cluster->name, std::move(answer->body)});
    } else {
      all.refusal = std::move(*answer);
    }
  }
  co_return all;
}

}  // namespace gantry::proxy
