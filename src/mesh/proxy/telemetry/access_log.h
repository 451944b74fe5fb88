// A line of JSON for each request, or for one in so many: who asked what, where it went, how it ended. Written by a thread of its own: when
// the disk does not keep up, the oldest lines are left out, and clients notice nothing. For the proxy's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "proxy/config/sections.h"
#include "remoting/server.h"

namespace spdlog {
class logger;
namespace details {
class thread_pool;
}
}  // namespace spdlog

namespace gantry::proxy {

// A request that access control has rejected.
struct Denial {
  std::string_view client, identity;  // Its address, and its SPIFFE ID if it has one.
  std::int32_t code = 0;
  std::string_view topic, user;  // Empty if there is none. The user may be unverified.
  std::size_t body_bytes = 0;
};

class AccessLog final : public remoting::ReplyObserver {
 public:
  // Errors: unavailable, naming the file.
  static Result<std::unique_ptr<AccessLog>> open(const AccessLogConfig& config);
  ~AccessLog() override;  // what was logged is written

  struct Whither {
    std::string_view topic, cluster, broker;  // empty: of none, or not known yet
  };
  // To be told of each request, when nobody else will observe its reply any more; who did is still told.
  void begin(remoting::Request& request, const Whither& whither, std::string_view user = {});
  void denied(const Denial& denial, const Error& error);  // Never left out by `one_in`.
  // Of a request that is under way: it goes there instead.
  void goes_to(const remoting::Reply& reply, std::string_view cluster, std::string_view broker);
  void answered(std::uint32_t entry, std::int64_t since_us, std::int32_t code) override;

 private:
  struct Entry {
    remoting::ReplyObserver* next = nullptr;
    std::uint32_t next_kind = 0;
    std::int32_t code = 0;
    std::string client, topic, cluster, broker, user, identity;
    std::size_t body_bytes = 0;
  };
  AccessLog(std::shared_ptr<spdlog::details::thread_pool> thread, std::shared_ptr<spdlog::logger> log,
            std::uint32_t one_in);

  void write(const Entry& entry, std::int32_t response, std::int64_t took_us, std::string_view denial);

  std::shared_ptr<spdlog::details::thread_pool> thread_;  // outlives what is in its queue
  std::shared_ptr<spdlog::logger> log_;
  const std::uint32_t one_in_;
  std::uint32_t left_out_ = 0;  // since the last line
  std::vector<Entry> entries_;  // of requests that are under way
  std::vector<std::uint32_t> free_;
};

}  // namespace gantry::proxy
