#include "up/generator.h"

#include <algorithm>

namespace gantry::up {

using boost::asio::awaitable;

constexpr std::chrono::milliseconds kRetryPause{500};

BurstGenerator::BurstGenerator(std::shared_ptr<rocketmq::Cluster> cluster, kube::Generator burst,
                               std::shared_ptr<DeliveryTally> tally)
    : cluster_(std::move(cluster)),
      burst_(std::move(burst)),
      tally_(std::move(tally)),
      producer_(cluster_, rocketmq::ProducerConfig{.group = "gantry-generator"}) {}

void BurstGenerator::start() { scope_.spawn("the generator", run()); }

awaitable<void> BurstGenerator::run() {
  co_await scope_.sleep(std::chrono::milliseconds(burst_.start_after_ms));
  began_ = std::chrono::steady_clock::now();
  const int workers = static_cast<int>(std::min<std::int64_t>(kInFlight, burst_.messages));
  for (int i = 0; i < workers; ++i) scope_.spawn("a sender of the generator", worker());
}

awaitable<void> BurstGenerator::worker() {
  while (!scope_.is_cancelled() && next_ < burst_.messages) {
    const std::int64_t number = next_++;
    if (burst_.rate_per_s > 0) {
      const auto due = began_ + std::chrono::milliseconds(number * 1'000 / burst_.rate_per_s);
      const auto wait = std::chrono::duration_cast<std::chrono::milliseconds>(due - std::chrono::steady_clock::now());
      if (wait.count() > 0) co_await scope_.sleep(wait);
    }
    rocketmq::Message message;
    message.topic = burst_.topic;
    message.keys = tally_->key_of(number);
    message.body.assign(static_cast<std::size_t>(burst_.body_size_bytes), 'x');
    tally_->offered(number);
    while (!scope_.is_cancelled()) {
      auto receipt = co_await producer_.send(message);
      if (receipt) {
        ++sent_;
        tally_->sent(number);
        last_error_.clear();
        break;
      }
      last_error_ = receipt.error().message;
      co_await scope_.sleep(kRetryPause);
    }
  }
}

}  // namespace gantry::up
