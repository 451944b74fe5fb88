// The one parser of HTTP URLs, so that a check of an address sees the server that the client connects to. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "net/endpoint.h"

namespace gantry::http {

struct Url {
  net::Endpoint at;  // with the scheme's port if the URL has none
  bool secure = false;
  std::string host_header;
  std::string target;  // the path and the query; starts with a slash
};

// "http[s]://host[:port][/path][?query]", without a user. Errors: invalid_argument.
Result<Url> parse_url(std::string_view text);

}  // namespace gantry::http
