#include "http/request_secrets.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <array>

#include "base/letter_case.h"
#include "http/message.h"
#include "http/percent_encoding.h"

namespace gantry::http {
namespace {

using Secrets = std::map<std::string, std::string>;

// The name replaces the secret inside a response, which must stay valid JSON.
void add_secret(Secrets& secrets, std::string name, std::string_view value) {
  std::erase_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; });
  std::string& values = secrets[name];
  if (!values.empty()) values += ' ';
  values += value;
}

void add_authorization(Secrets& secrets, std::string_view value) {
  const std::string_view credentials = value.substr(value.find(' ') + 1);  // The scheme is no secret.
  add_secret(secrets, "authorization", credentials);
  std::string decoded;
  if (value.starts_with("Basic ") && absl::Base64Unescape(std::string(credentials), &decoded))
    add_secret(secrets, "password", decoded.substr(decoded.find(':') + 1));
}

void add_parameters(Secrets& secrets, std::string_view target) {
  constexpr std::array kSecretWords = {"token", "password", "secret", "key", "auth", "sig", "credential"};
  const auto parsed = parse_target(target);
  if (!parsed) return;
  for (const auto& [name, value] : parsed->query) {
    if (std::ranges::none_of(kSecretWords, [lower = lowered(name)](const char* word) { return lower.contains(word); }))
      continue;
    add_secret(secrets, name, value);
    if (const auto encoded = percent_encode(value); encoded != value) add_secret(secrets, name + "-encoded", encoded);
  }
}

}  // namespace

Secrets request_secrets(std::string_view target, const GetOptions& options) {
  Secrets secrets;
  add_parameters(secrets, target);
  for (const auto& [name, value] : options.headers) {
    const std::string header = lowered(name);
    if (header == "authorization") {
      add_authorization(secrets, value);
    } else if (header == "content-type") {
      if (value == "application/x-www-form-urlencoded") add_parameters(secrets, "/?" + options.post_body.value_or(""));
    } else if (!header.starts_with("accept")) {
      add_secret(secrets, header, value);
    }
  }
  return secrets;
}

}  // namespace gantry::http
