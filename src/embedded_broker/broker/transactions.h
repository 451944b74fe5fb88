// Transactional messages: a half message waits, unseen by consumers, until its producer commits it or rolls it back;
// one that says nothing is asked, and after some asking the message is given up.
// Rule: org.apache.rocketmq.broker.transaction.queue.TransactionalMessageServiceImpl.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string_view>

#include "base/error.h"
#include "broker/clients.h"
#include "broker/config.h"
#include "broker/messages.h"
#include "broker/topics.h"
#include "net/alarm.h"
#include "net/log_limit.h"
#include "store/store.h"

namespace gantry::broker {

class Transactions {
 public:
  Transactions(boost::asio::io_context& io, store::Store& store, Topics& topics, Messages& messages, Clients& clients,
               const Config& config);
  ~Transactions() { *alive_ = false; }

  Result<void> load();
  void start();  // begins to ask, as long as something waits
  void stop() { alarm_.stop(); }

  // Keeps the message for `topic`; offsets in the answer are those of the half message.
  Result<Messages::Stored> put_half(Topic& topic, std::int32_t queue_id, const wire::MessageView& message);

  enum class Outcome { commit, rollback };
  // queue_offset and physical_offset name the half message. not_found: there is none any more; invalid_argument: it is
  // of another producer group, or has the other outcome already. Repeating an outcome succeeds. Durable when
  // Store::when_durable says so.
  Result<void> end(std::int64_t queue_offset, std::uint64_t physical_offset, std::string_view producer_group,
                   Outcome outcome);

  std::size_t waiting() const { return halves_.size(); }
  void check();  // asks the producers of all that waited long enough; also done by a timer

 private:
  struct Half {
    std::uint64_t physical_offset = 0;
    std::int64_t stored_ms = 0;
    std::int32_t checks = 0;
    std::int64_t next_check_ms = 0;
  };
  struct Settled {
    std::int64_t queue_offset = 0;
    std::uint64_t physical_offset = 0;
    Outcome outcome = Outcome::rollback;
    bool was_checked = false;
  };
  static constexpr std::size_t kSettledMax = 100'000;  // The outcomes of older transactions are forgotten.

  void settle(std::int64_t queue_offset, const Half& half, Outcome outcome);
  Result<void> end_again(std::int64_t queue_offset, std::uint64_t physical_offset, Outcome outcome);
  void forget(std::int64_t queue_offset);
  bool ask(std::int64_t queue_offset, Half& half);

  store::Store& store_;
  Topics& topics_;
  Messages& messages_;
  Clients& clients_;
  const Config& config_;
  std::map<std::int64_t, Half> halves_;  // by queue offset in the half topic
  std::deque<Settled> settled_;          // Since the start, the oldest first.
  net::Alarm alarm_;
  net::LogLimit contrary_log_{std::chrono::seconds(10)};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // The store can call back after the destructor.
};

}  // namespace gantry::broker
