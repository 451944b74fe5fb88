#include "net/background_log.h"

#include <spdlog/async.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>

namespace gantry::net {
namespace {

// The thread pool has such counts too, but behind a mutex, which a signal handler must not take.
std::atomic<std::uint64_t> lines_logged{0}, lines_written{0}, lines_dropped{0};

// The end of the queue, on the log's thread.
class WritingSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit WritingSink(spdlog::sink_ptr output) : output_(std::move(output)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    if (const std::uint64_t dropped = lines_dropped; dropped > reported_) {
      const std::string text = fmt::format("dropped {} log lines, because standard error was not read in time",
                                           dropped - std::exchange(reported_, dropped));
      output_->log({line.time, {}, line.logger_name, spdlog::level::warn, text});
    }
    output_->log(line);
    ++lines_written;
  }
  void flush_() override {}  // Standard error has no buffer.

  spdlog::sink_ptr output_;
  std::uint64_t reported_ = 0;
};

// The start of the queue, on the threads that log.
class QueueingSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  QueueingSink(const std::string& name, spdlog::sink_ptr output)
      : logger_(std::make_shared<spdlog::async_logger>(name, std::make_shared<WritingSink>(std::move(output)), thread_,
                                                       spdlog::async_overflow_policy::overrun_oldest)) {
    logger_->set_level(spdlog::level::trace);
  }

 private:
  static constexpr std::size_t kLinesMax = 4'096;

  void sink_it_(const spdlog::details::log_msg& line) override {
    ++lines_logged;
    logger_->log(line.time, line.source, line.level, line.payload);
    lines_dropped = thread_->overrun_counter();
  }
  void flush_() override {}

  std::shared_ptr<spdlog::details::thread_pool> thread_ = std::make_shared<spdlog::details::thread_pool>(kLinesMax, 1);
  std::shared_ptr<spdlog::logger> logger_;
};

}  // namespace

void start_background_log() {
  spdlog::logger& logger = *spdlog::default_logger_raw();
  logger.sinks() = {std::make_shared<QueueingSink>(logger.name(), logger.sinks().front())};
}

bool flush_background_log() {
  constexpr int kWaitMsMax = 2'000;
  static std::atomic<std::uint64_t> stalled_at{UINT64_MAX};  // One stall is awaited only once.
  const std::uint64_t logged = lines_logged;
  for (int waited_ms = 0; lines_written + lines_dropped < logged; ++waited_ms) {
    if (waited_ms == kWaitMsMax || stalled_at == lines_written) {
      stalled_at = lines_written.load();
      return false;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

std::uint64_t dropped_log_lines() { return lines_dropped; }

}  // namespace gantry::net
