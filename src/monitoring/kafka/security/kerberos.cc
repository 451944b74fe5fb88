#include "kafka/security/kerberos.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <deque>
#include <mutex>
#include <optional>
#include <set>

#include "base/utf8.h"
#include "kafka/security/memory_file.h"

namespace gantry::kafka {
namespace {

constexpr std::string_view kKeytabMagic = "\x05\x02";

std::optional<std::string_view> take_keytab_bytes(std::string_view& rest, std::size_t count) {
  if (count > rest.size()) return std::nullopt;
  const std::string_view bytes = rest.substr(0, count);
  rest.remove_prefix(count);
  return bytes;
}

std::optional<std::uint32_t> take_keytab_number(std::string_view& rest, std::size_t width) {
  const auto bytes = take_keytab_bytes(rest, width);
  if (!bytes) return std::nullopt;
  std::uint32_t number = 0;
  for (const unsigned char byte : *bytes) number = number << 8 | byte;
  return number;
}

// An entry begins with the number of name components, the realm and the components.
std::optional<std::string> principal_of_entry(std::string_view entry) {
  const auto components = take_keytab_number(entry, 2);
  if (!components) return std::nullopt;
  std::vector<std::string_view> parts;
  while (parts.size() <= *components) {
    const auto size = take_keytab_number(entry, 2);
    const auto part = size ? take_keytab_bytes(entry, *size) : std::nullopt;
    if (!part) return std::nullopt;
    parts.push_back(*part);
  }
  return fmt::format("{}@{}", fmt::join(parts.begin() + 1, parts.end(), "/"), parts.front());
}

class KerberosIdentity {
 public:
  Result<void> use(const PrincipalKeys& keys, const std::string& config) {
    const std::lock_guard lock(mutex_);
    if (principal_ && *principal_ != keys.principal) {
      return fail(Errc::invalid_argument,
                  "this process already uses another Kerberos identity; restart it, or run one for each principal");
    }
    if (auto given = provide("KRB5_CONFIG", config, config_); !given) return given;
    if (auto given = provide("KRB5_CLIENT_KTNAME", keys.keytab, keytab_); !given) return given;
    // A cache of our own, so that the user's tickets are neither used nor replaced.
    if (!principal_ && !keys.keytab.empty()) set_variable("KRB5CCNAME", "MEMORY:gantry");
    principal_ = keys.principal;
    return {};
  }

 private:
  struct ProvidedFile {
    std::string content;
    std::optional<MemoryFile> file;
  };

  Result<void> provide(std::string_view variable, const std::string& content, ProvidedFile& provided) {
    if (content.empty() || content == provided.content) return {};
    if (provided.file) {
      if (auto replaced = provided.file->replace(content); !replaced) return replaced;
    } else {
      auto created = MemoryFile::create(content);
      if (!created) return std::unexpected(created.error());
      set_variable(variable, provided.file.emplace(std::move(*created)).path());
    }
    provided.content = content;
    return {};
  }

  // setenv may free the array that another thread is reading in getenv. This publishes a copy and frees nothing.
  void set_variable(std::string_view name, std::string_view value) {
    const std::string prefix = fmt::format("{}=", name);
    std::vector<char*>& entries = environments_.emplace_back();
    for (char** entry = environ; *entry != nullptr; ++entry) {
      if (!std::string_view(*entry).starts_with(prefix)) entries.push_back(*entry);
    }
    entries.push_back(variables_.emplace_back(prefix + std::string(value)).data());
    entries.push_back(nullptr);
    __atomic_store_n(&environ, entries.data(), __ATOMIC_RELEASE);
  }

  std::mutex mutex_;
  std::optional<std::string> principal_;  // empty text: the ticket cache
  ProvidedFile config_;
  ProvidedFile keytab_;
  std::deque<std::string> variables_;  // at most three
  std::deque<std::vector<char*>> environments_;
};

}  // namespace

Result<PrincipalKeys> select_principal(std::string_view keytab, std::string_view principal) {
  const auto damaged = [] { return fail(Errc::invalid_argument, "the keytab is damaged, or is not a keytab"); };
  if (take_keytab_bytes(keytab, 2) != kKeytabMagic) return damaged();
  PrincipalKeys selected{"", std::string(kKeytabMagic)};
  std::set<std::string> others;
  while (keytab.size() >= 4) {
    const std::string_view size_field = keytab.substr(0, 4);
    const std::int64_t size = static_cast<std::int32_t>(*take_keytab_number(keytab, 4));
    if (size == 0) break;
    const auto entry = take_keytab_bytes(keytab, static_cast<std::size_t>(std::abs(size)));
    if (!entry) return damaged();
    if (size < 0) continue;  // a deleted entry
    const auto name = principal_of_entry(*entry);
    if (!name) return damaged();
    if (selected.principal.empty() && (*name == principal || name->substr(0, name->rfind('@')) == principal))
      selected.principal = *name;
    if (*name == selected.principal) {
      selected.keytab.append(size_field).append(*entry);
    } else if (others.size() < 5) {
      others.insert(as_utf8(*name));
    }
  }
  if (!selected.principal.empty()) return selected;
  return fail(Errc::invalid_argument, "the keytab has no key for {}; it has keys for: {}", principal,
              fmt::join(others, ", "));
}

Result<void> use_kerberos_identity(const ConnectionSettings& settings) {
  // Never destroyed, because the environment points into it until the process ends.
  static auto* const identity = new KerberosIdentity;
  const KerberosSettings& kerberos = settings.kerberos;
  if (kerberos.keytab.empty()) return identity->use({}, kerberos.config);
  const bool add_realm = !kerberos.realm.empty() && !settings.username.contains('@');
  const auto keys =
      select_principal(kerberos.keytab, add_realm ? settings.username + "@" + kerberos.realm : settings.username);
  if (!keys) return std::unexpected(keys.error());
  return identity->use(*keys, kerberos.config);
}

}  // namespace gantry::kafka
