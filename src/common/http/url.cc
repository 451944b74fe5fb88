#include "http/url.h"

#include <algorithm>

namespace gantry::http {

Result<Url> parse_url(std::string_view text) {
  constexpr std::string_view kPlain = "http://", kSecure = "https://";
  Url url;
  url.secure = text.starts_with(kSecure);
  if (!url.secure && !text.starts_with(kPlain)) {
    return fail(Errc::invalid_argument, "expected a URL that begins with http:// or https://, got \"{}\"", text);
  }
  std::string_view rest = text.substr((url.secure ? kSecure : kPlain).size());
  const std::size_t slash = std::min(rest.find_first_of("/?"), rest.size());
  std::string authority(rest.substr(0, slash));
  url.host_header = authority;
  url.target = std::string(rest.substr(slash));
  if (!url.target.starts_with('/')) url.target.insert(0, "/");
  const std::size_t bracket = authority.find(']');
  if (authority.find(':', bracket == std::string::npos ? 0 : bracket) == std::string::npos) {
    authority += url.secure ? ":443" : ":80";
  }
  auto at = net::parse_endpoint(authority);
  if (!at) return std::unexpected(in_context("URL " + std::string(text), at.error()));
  url.at = std::move(*at);
  return url;
}

}  // namespace gantry::http
