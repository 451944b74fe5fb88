#include "kafka/security/blocking_http.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include "net/spawn.h"

namespace gantry::kafka {

Result<http::GetResult> blocking_request(std::string url, http::GetOptions options, Clock::time_point deadline) {
  using std::chrono::milliseconds;
  options.timeout = std::max(milliseconds(1), std::chrono::duration_cast<milliseconds>(deadline - Clock::now()));
  boost::asio::io_context io(1);
  Result<http::GetResult> response = fail(Errc::internal, "the request ended without a result");
  boost::asio::co_spawn(io, http::get(std::move(url), std::move(options)),
                        [&](const std::exception_ptr& escaped, Result<http::GetResult> result) {
                          net::log_escaped("an HTTP request", escaped);
                          if (!escaped) response = std::move(result);
                        });
  io.run();
  return response;
}

}  // namespace gantry::kafka
