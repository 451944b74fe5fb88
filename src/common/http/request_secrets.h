// Finds the secrets in an outgoing request, so that they can be removed from an error response that quotes them. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "http/client.h"

namespace gantry::http {

// For redact(). Secret are all headers except those of content negotiation, the password of Basic authentication, and
// query or form parameters with names such as token, password, secret or key.
std::map<std::string, std::string> request_secrets(std::string_view target, const GetOptions& options);

}  // namespace gantry::http
