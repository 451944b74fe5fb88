#include "pull_via_pop/users.h"

#include "wire/key_file.h"

namespace gantry::pull_via_pop {

Result<Users> Users::parse(std::string_view text) {
  const auto lines = wire::parse_key_file(text, "line ");
  if (!lines) return std::unexpected(lines.error());
  Users users;
  for (const auto& [number, keys] : *lines) {
    if (!users.secrets_.emplace(keys.access_key, keys.secret_key).second)
      return fail(Errc::invalid_argument, "line {}: this access key is listed twice", number);
  }
  if (users.secrets_.empty()) return fail(Errc::invalid_argument, "expected at least one ACCESS_KEY:SECRET_KEY line");
  return users;
}

bool Users::is_current(const Signer& signer) const {
  if (!signer) return false;
  const auto found = secrets_.find(signer->access_key);
  return found != secrets_.end() && found->second == signer->secret_key;
}

Result<Signer> Users::authenticate(const wire::Command& request) const {
  const std::string_view access_key = request.fields.get(wire::kAccessKeyField);
  if (access_key.empty()) return Signer();
  if (secrets_.empty()) {
    return fail(Errc::unauthenticated,
                "the request is signed, but the proxy has no keys to sign its POP requests with; start it with "
                "--pull-via-pop-credentials FILE");
  }
  const auto found = secrets_.find(access_key);
  if (found == secrets_.end()) {
    return fail(Errc::unauthenticated, "access key {:?} is not in the proxy's --pull-via-pop-credentials file",
                access_key.substr(0, 64));
  }
  wire::Credentials user{found->first, found->second, std::string(request.fields.get(wire::kSecurityTokenField))};
  if (auto verified = wire::verify(request, user); !verified) return std::unexpected(verified.error());
  return Signer(std::move(user));
}

}  // namespace gantry::pull_via_pop
