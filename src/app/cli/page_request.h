// Commands that ask the page of another gantry.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <string>
#include <utility>

#include "base/exit_code.h"
#include "http/page_url.h"

namespace gantry::cli {

using http::page_url;

// Runs it to its end on an io_context of its own; the exit code.
inline int run_to_end(boost::asio::awaitable<int> request) {
  boost::asio::io_context io(1);
  int code = kFailed;
  boost::asio::co_spawn(io, std::move(request), [&](std::exception_ptr failed, int result) {
    if (!failed) code = result;
  });
  io.run();
  return code;
}

}  // namespace gantry::cli
