#include "kafka/security/token_provider.h"

#include <absl/strings/escaping.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "base/parse_number.h"
#include "base/text_encoding.h"
#include "http/percent_encoding.h"
#include "kafka/security/aws_credentials.h"
#include "kafka/security/blocking_http.h"
#include "kafka/security/tls_material.h"
#include "net/text_file.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kTokenBytesMax = 65'536;
constexpr std::int64_t kDefaultLifetimeSeconds = 300;
constexpr std::int64_t kLifetimeSecondsMax = 86'400;
constexpr std::chrono::seconds kTokenRetryDelay{5};

std::string basic_authorization(const ConnectionSettings& settings) {
  const std::string plain = http::percent_encode(settings.username) + ":" + http::percent_encode(settings.password);
  return "Basic " + absl::Base64Escape(plain);
}

Result<std::shared_ptr<net::TlsContext>> token_endpoint_tls(const KeyStore& ca) {
  if (ca.bytes.empty()) return nullptr;
  auto pem = trusted_certificates(ca);
  if (!pem) return std::unexpected(pem.error());
  net::TlsFiles files;
  files.ca_text = std::move(*pem);
  return net::TlsContext::client(files);
}

// RFC 6749, section 2.3.1, has two ways to send the client secret, and some servers accept only one.
http::GetOptions token_request(const ConnectionSettings& settings, bool secret_in_body) {
  http::GetOptions options;
  options.body_bytes_max = kTokenBytesMax;
  options.checks_destination = settings.checks_token_endpoint;
  options.headers["Content-Type"] = "application/x-www-form-urlencoded";
  std::string body = "grant_type=client_credentials";
  if (!settings.scopes.empty())
    body += "&scope=" + http::percent_encode(fmt::format("{}", fmt::join(settings.scopes, " ")));
  if (!settings.audience.empty()) body += "&audience=" + http::percent_encode(settings.audience);
  if (secret_in_body) {
    body += fmt::format("&client_id={}&client_secret={}", http::percent_encode(settings.username),
                        http::percent_encode(settings.password));
  } else {
    options.headers["Authorization"] = basic_authorization(settings);
  }
  options.post_body = std::move(body);
  return options;
}

Result<std::string> read_token_file(const std::string& path) {
  auto text = net::read_text_file(path, kTokenBytesMax).transform(decode_text);
  if (!text) return fail(Errc::unauthenticated, "OAuth token file: {}", text.error().message);
  text->erase(text->find_last_not_of(" \t\r\n") + 1);
  if (text->empty()) return fail(Errc::unauthenticated, "OAuth token file {} is empty", path);
  if (const auto left = jwt_lifetime(*text, std::chrono::system_clock::now());
      left && *left < TokenProvider::kExpiryMargin)
    return fail(Errc::unauthenticated, "the OAuth token in {} has expired; check the process that renews it", path);
  return text;
}

}  // namespace

std::optional<std::chrono::seconds> jwt_lifetime(std::string_view token, std::chrono::system_clock::time_point now) {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  token.remove_prefix(token.find('.') + 1);
  std::string json;
  if (!absl::WebSafeBase64Unescape(std::string(token.substr(0, token.find('.'))), &json)) return std::nullopt;
  boost::system::error_code ignored;  // invalid JSON parses as null
  const boost::json::value claims = boost::json::parse(json, ignored);
  const auto* expiry = claims.is_object() ? claims.get_object().if_contains("exp") : nullptr;
  if (expiry == nullptr || !expiry->is_number()) return std::nullopt;
  const double seconds = expiry->to_number<double>() - std::chrono::duration<double>(now.time_since_epoch()).count();
  return std::chrono::seconds(static_cast<std::int64_t>(std::clamp<double>(seconds, -1e9, kLifetimeSecondsMax)));
}

Result<IssuedToken> parse_token_response(std::string_view body, std::chrono::system_clock::time_point now) {
  boost::system::error_code ignored;  // invalid JSON parses as null
  const boost::json::value parsed = boost::json::parse(body, ignored);
  const auto* token = parsed.is_object() ? parsed.get_object().if_contains("access_token") : nullptr;
  if (token == nullptr || !token->is_string() || token->get_string().empty())
    return fail(Errc::corrupt, "the response is not a JSON object with an access_token");
  const auto* expires_in = parsed.get_object().if_contains("expires_in");
  std::int64_t seconds = kDefaultLifetimeSeconds;
  if (expires_in != nullptr && expires_in->is_int64()) seconds = expires_in->get_int64();
  if (expires_in != nullptr && expires_in->is_string())  // as Microsoft Entra ID's v1 endpoint sends it
    seconds = parse_number<std::int64_t>(std::string_view(expires_in->get_string())).value_or(seconds);
  IssuedToken issued{std::string(token->get_string()),
                     std::chrono::seconds(std::clamp<std::int64_t>(seconds, 2, kLifetimeSecondsMax))};
  // The broker goes by the claim, and an endpoint may omit expires_in or repeat it for a cached token.
  issued.lifetime = std::min(issued.lifetime, jwt_lifetime(issued.value, now).value_or(issued.lifetime));
  if (issued.lifetime < TokenProvider::kExpiryMargin)
    return fail(Errc::unauthenticated, "the new token has already expired; check this machine's clock");
  return issued;
}

Result<IssuedToken> TokenProvider::request_token(const ConnectionSettings& settings,
                                                 std::chrono::milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  const auto tls = token_endpoint_tls(settings.token_endpoint_ca);
  if (!tls) return std::unexpected(tls.error());
  int status = 0;
  for (const bool secret_in_body : {secret_in_body_, !secret_in_body_}) {
    http::GetOptions options = token_request(settings, secret_in_body);
    options.tls = *tls;
    const auto response = blocking_request(settings.token_endpoint, std::move(options), deadline);
    if (!response) return std::unexpected(response.error());
    if (response->status == 200) {
      secret_in_body_ = secret_in_body;
      return parse_token_response(response->body, std::chrono::system_clock::now());
    }
    if (response->status == 429 || response->status >= 500)
      return fail(Errc::unavailable, "HTTP status {}; the token endpoint is unavailable or busy", response->status);
    if (status == 0) status = response->status;
    // Only the codes of RFC 6749 are quoted, because a response can repeat the secret.
    for (const std::string_view code : {"invalid_scope", "unauthorized_client", "unsupported_grant_type"}) {
      if (response->body.contains(code))
        return fail(Errc::unauthenticated, "HTTP status {} with the error {}; check the client's scopes and grants",
                    response->status, code);
    }
  }
  return fail(Errc::unauthenticated, "HTTP status {}; check the client id, secret and scopes", status);
}

Result<std::string> TokenProvider::current(const ConnectionSettings& settings, std::chrono::milliseconds timeout) {
  const bool for_msk = settings.sasl == Sasl::aws_msk_iam;
  if (!for_msk && !settings.token_file.empty()) return read_token_file(settings.token_file);
  const auto now = Clock::now();
  const bool usable = token_ && now < expires_at_;
  if (now < renew_at_ && (usable || !token_)) return token_;
  // A slow endpoint must not keep connections open beyond the end of their token.
  if (usable) timeout = std::min(timeout, std::chrono::ceil<std::chrono::milliseconds>(expires_at_ - now));
  if (const auto issued = for_msk ? issue_msk_token(settings, now + timeout) : request_token(settings, timeout)) {
    token_ = issued->value;
    renew_at_ = now + std::chrono::milliseconds(issued->lifetime) / 2;
    expires_at_ = now + issued->lifetime - kExpiryMargin;
  } else {
    renew_at_ = Clock::now() + kTokenRetryDelay;
    if (Clock::now() >= expires_at_)
      token_ =
          fail(Errc::unauthenticated, "{}: {}", for_msk ? "MSK IAM" : "OAuth token endpoint", issued.error().message);
  }
  return token_;
}

}  // namespace gantry::kafka
