#include "proxy/telemetry/access_log.h"

#include <spdlog/async.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <boost/json/object.hpp>
#include <utility>

#include "base/json_text.h"
#include "net/clock.h"
#include "proxy/protocol/request_table.h"
#include "base/json_members.h"
#include "proxy/telemetry/traffic.h"
#include "remoting/workload.h"
#include "wire/code_names.h"

namespace gantry::proxy {

namespace json = boost::json;

namespace {

constexpr std::size_t kQueuedMax = 16'384;  // lines
constexpr std::size_t kFileBytesMax = std::size_t{100} << 20;
constexpr std::size_t kFilesBefore = 4;

json::value code_text(std::int32_t code) {
  const std::string_view name = wire::name_of_request(code);
  return name.empty() ? json::value(code) : json::value(name);
}

}  // namespace

AccessLog::AccessLog(std::shared_ptr<spdlog::details::thread_pool> thread, std::shared_ptr<spdlog::logger> log,
                     std::uint32_t one_in)
    : thread_(std::move(thread)), log_(std::move(log)), one_in_(std::max(one_in, 1u)) {}

AccessLog::~AccessLog() = default;

Result<std::unique_ptr<AccessLog>> AccessLog::open(const AccessLogConfig& config) {
  try {
    spdlog::sink_ptr sink;
    if (config.file == "-") {
      // not _mt: it shares a lock with the log on standard error, which would wait for whoever reads this one
      sink = std::make_shared<spdlog::sinks::stdout_sink_st>();
    } else {
      sink = std::make_shared<spdlog::sinks::rotating_file_sink_mt>(config.file, kFileBytesMax, kFilesBefore);
    }
    auto thread = std::make_shared<spdlog::details::thread_pool>(kQueuedMax, 1);
    auto log = std::make_shared<spdlog::async_logger>("access", std::move(sink), thread,
                                                      spdlog::async_overflow_policy::overrun_oldest);
    log->set_pattern(R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z",%v)");
    log->flush_on(spdlog::level::info);  // who follows the file sees each line when it comes
    return std::unique_ptr<AccessLog>(new AccessLog(std::move(thread), std::move(log), config.one_in));
  } catch (const spdlog::spdlog_ex& error) {
    return fail(Errc::unavailable, "the access log cannot be written: {}", error.what());
  }
}

void AccessLog::begin(remoting::Request& request, const Whither& whither, std::string_view user) {
  if (++left_out_ < one_in_) return;
  left_out_ = 0;
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(entries_.size()));
    entries_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  const auto observed = request.reply.observed();
  entries_[place] = {.next = observed.observer,
                     .next_kind = observed.kind,
                     .code = request.command.code,
                     .client = request.from->address(),
                     .topic = std::string(whither.topic.substr(0, kTopicBytesMax)),
                     .cluster = std::string(whither.cluster),
                     .broker = std::string(whither.broker.substr(0, kTopicBytesMax)),
                     .user = std::string(user),
                     .identity = std::string(remoting::workload_of(*request.from)),
                     .body_bytes = request.command.body.size()};
  request.reply.observe(*this, place, observed.since_us);
}

void AccessLog::goes_to(const remoting::Reply& reply, std::string_view cluster, std::string_view broker) {
  const auto observed = reply.observed();
  if (observed.observer != this) return;  // it is one of those that are left out
  Entry& entry = entries_[observed.kind];
  entry.cluster = cluster;
  entry.broker = broker.substr(0, kTopicBytesMax);
}

void AccessLog::answered(std::uint32_t place, std::int64_t since_us, std::int32_t code) {
  const Entry entry = std::exchange(entries_[place], {});
  free_.push_back(place);
  if (entry.next != nullptr) entry.next->answered(entry.next_kind, since_us, code);
  write(entry, code, net::steady_now_us() - since_us, {});
}

void AccessLog::denied(const Denial& denial, const Error& error) {
  write({.code = denial.code,
         .client = std::string(denial.client),
         .topic = std::string(denial.topic.substr(0, kTopicBytesMax)),
         .user = std::string(denial.user.substr(0, kTopicBytesMax)),
         .identity = std::string(denial.identity),
         .body_bytes = denial.body_bytes},
        remoting::to_response_code(error.code), 0, error.message);
}

void AccessLog::write(const Entry& entry, std::int32_t response, std::int64_t took_us, std::string_view denial) {
  json::object line{{"client", entry.client},
                    {"request", code_text(entry.code)},
                    {"topic", text_or_null(entry.topic)},
                    {"cluster", text_or_null(entry.cluster)},
                    {"broker", text_or_null(entry.broker)},
                    {"bodyBytes", entry.body_bytes},
                    {"response", response},
                    {"tookUs", took_us}};
  if (!entry.user.empty()) line["user"] = entry.user;
  if (!entry.identity.empty()) line["identity"] = entry.identity;
  if (!denial.empty()) line["denied"] = denial;
  const std::string text = json_text(std::move(line));
  log_->info("{}", std::string_view(text).substr(1));
}

}  // namespace gantry::proxy
