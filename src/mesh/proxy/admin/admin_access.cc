#include "proxy/admin/admin_access.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "base/letter_case.h"
#include "http/guard.h"
#include "net/endpoint.h"
#include "net/text_file.h"

namespace gantry::proxy {
namespace {

constexpr std::size_t kTokenFileBytesMax = 4096;

bool comes_from(const http::Request& request, const std::vector<net::Subnet>& subnets) {
  const auto remote = net::parse_endpoint(request.remote);
  if (!remote) return false;
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(remote->host, error);
  return !error && net::is_in_subnets(address, subnets);
}

bool bears_token(const http::Request& request, const std::string& token) {
  constexpr std::string_view kScheme = "bearer ";
  const std::string_view header = request.header("authorization");
  return header.size() == kScheme.size() + token.size() &&
         lowered(std::string(header.substr(0, kScheme.size()))) == kScheme &&
         CRYPTO_memcmp(header.data() + kScheme.size(), token.data(), token.size()) == 0;
}

}  // namespace

Result<std::string> read_admin_token(const std::string& file) {
  auto text = net::read_text_file(file, kTokenFileBytesMax);
  if (!text) return std::unexpected(in_context("--admin-token-file", text.error()));
  constexpr std::string_view kSpace = " \t\r\n";
  text->erase(text->find_last_not_of(kSpace) + 1);
  text->erase(0, text->find_first_not_of(kSpace));
  if (text->empty() || !std::ranges::all_of(*text, [](char c) { return c > ' ' && c <= '~'; }))
    return fail(Errc::invalid_argument,
                "--admin-token-file: expected one word of ASCII in {}, without a byte order mark", file);
  return text;
}

Result<void> authorize_drain(const AdminAccess& access, const http::Request& request) {
  // Only browsers send Origin. Comparing it with Host is not enough, because DNS rebinding makes the two equal.
  if (!request.header("origin").empty() && !http::check_local(request))
    return fail(Errc::permission_denied, "web pages of other origins may not drain the proxy");
  // Not all of 127.0.0.0/8, because Istio delivers remote callers from 127.0.0.6.
  const std::vector<net::Subnet> local{{boost::asio::ip::address_v4::loopback(), 32},
                                       {boost::asio::ip::address_v6::loopback(), 128}};
  const bool is_default = access.drain_from.empty() && access.token_file.empty();
  if (comes_from(request, is_default ? local : access.drain_from)) return {};
  if (access.token_file.empty())
    return fail(Errc::permission_denied, "{} is not in --admin-drain-from", request.remote);
  const auto token = read_admin_token(access.token_file);
  if (!token) return fail(Errc::unavailable, "the proxy cannot read a token from its --admin-token-file");
  if (bears_token(request, *token)) return {};
  return fail(Errc::unauthenticated, "expected the header \"Authorization: Bearer TOKEN\" with the admin token");
}

}  // namespace gantry::proxy
