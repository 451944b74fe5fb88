#include "authorization/identities.h"

#include <absl/strings/str_split.h>

#include <vector>

namespace gantry::authorization {

Result<Identities> Identities::parse(std::string_view text) {
  Identities identities;
  std::size_t number = 0;
  for (const auto line : absl::StrSplit(absl::string_view(text.data(), text.size()), '\n')) {
    ++number;
    const std::vector<std::string> words = absl::StrSplit(line, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.empty() || words[0].starts_with('#')) continue;
    if (words.size() != 2 || !words[0].starts_with("spiffe://") || words[0].contains('*'))
      return fail(Errc::invalid_argument, "line {}: expected a whole SPIFFE ID and a user, such as {}", number,
                  "spiffe://cluster.local/ns/shop/sa/billing billing");
    if (!identities.users_.emplace(words[0], words[1]).second)
      return fail(Errc::invalid_argument, "line {}: {} is given twice", number, words[0]);
  }
  if (identities.users_.empty()) return fail(Errc::invalid_argument, "expected at least one SPIFFE ID and its user");
  return identities;
}

std::string_view Identities::user_of(std::string_view identity) const {
  const auto found = users_.find(identity);
  return found == users_.end() ? std::string_view() : found->second;
}

Error Identities::without_user(std::string_view identity) {
  if (identity.empty())
    return {Errc::unauthenticated, "this connection has no workload identity: connect through the service mesh"};
  return {Errc::unauthenticated, fmt::format("{} has no user in the proxy's --acl-identities", identity)};
}

}  // namespace gantry::authorization
