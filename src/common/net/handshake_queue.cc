#include "net/handshake_queue.h"

#include <boost/asio/execution_context.hpp>
#include <boost/asio/post.hpp>
#include <deque>
#include <utility>

namespace gantry::net {
namespace {

constexpr int kHandshakesPerTurn = 2;

// Each io_context has one.
class HandshakeQueue : public boost::asio::execution_context::service {
 public:
  using key_type = HandshakeQueue;

  explicit HandshakeQueue(boost::asio::execution_context& context) : service(context) {}

  void add(const boost::asio::any_io_executor& executor, std::move_only_function<void()> start) {
    waiting_.push_back(std::move(start));
    if (waiting_.size() == 1) post_turn(executor);
  }

 private:
  // Asio polls for events before it runs a handler that was posted from a handler.
  void post_turn(const boost::asio::any_io_executor& executor) {
    boost::asio::post(executor, [this, executor] {
      for (int started = 0; started < kHandshakesPerTurn && !waiting_.empty(); ++started) {
        boost::asio::post(executor, std::move(waiting_.front()));
        waiting_.pop_front();
      }
      if (!waiting_.empty()) post_turn(executor);
    });
  }

  void shutdown() override { waiting_.clear(); }

  std::deque<std::move_only_function<void()>> waiting_;
};

}  // namespace

void queue_handshake(const boost::asio::any_io_executor& executor, std::move_only_function<void()> start) {
  auto& context = boost::asio::query(executor, boost::asio::execution::context);
  boost::asio::use_service<HandshakeQueue>(context).add(executor, std::move(start));
}

}  // namespace gantry::net
