#include "net/address_list.h"
#include "triggers/credentials.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

namespace gantry::triggers {
namespace {

Result<std::string> read_key(const std::string& path, std::size_t bytes_max = Credentials::kFileBytesMax) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return fail(Errc::unavailable, "credentials: {} cannot be read", path);
  std::string text(bytes_max + 1, '\0');
  file.read(text.data(), text.size());
  const auto size = static_cast<std::size_t>(file.gcount());
  if (file.bad() || size == text.size())
    return fail(Errc::unavailable, "credentials: {} is larger than {} bytes", path, bytes_max);
  std::string key(text.data(), size);
  // A keytab or PKCS12 store may end with any byte.
  if (std::ranges::any_of(key, [](unsigned char c) { return c < '\t'; })) return key;
  // editors and `echo` end a file with a line break, which is no part of a key
  while (!key.empty() && (key.back() == '\n' || key.back() == '\r')) key.pop_back();
  if (key.empty()) return fail(Errc::unavailable, "credentials: {} is empty", path);
  return key;
}

// A name becomes a path: it must stay inside the directory.
bool is_name(const std::string& name) {
  return !name.empty() && name.front() != '.' && name.size() <= 253 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") ==
             std::string::npos;
}

Result<void> read_keys(const std::string& folder, NamedCredentials& credentials) {
  for (const auto& [file, key] :
       {std::pair("/accessKey", &credentials.keys.access_key), std::pair("/secretKey", &credentials.keys.secret_key)}) {
    auto text = read_key(folder + file);
    if (!text) return std::unexpected(text.error());
    *key = std::move(*text);
  }
  return {};
}

Result<void> read_parameters(const std::string& folder, NamedCredentials& credentials) {
  static const std::set<std::string> reserved = {"accessKey", "secretKey", "namespaces", "nameServers", "addresses"};
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder, error), end; !error && file != end; file.increment(error)) {
    const std::string name = file->path().filename();
    // The kubelet keeps its own entries, such as "..data", beside the files of a Secret.
    if (name.starts_with('.') || reserved.contains(name)) continue;
    if (credentials.parameters.size() == Credentials::kParametersMax)
      return fail(Errc::unavailable, "credentials: {} has more than {} files", folder, Credentials::kParametersMax);
    auto text = read_key(file->path(), Credentials::kParameterBytesMax);
    if (!text) return std::unexpected(text.error());
    credentials.parameters.emplace(name, std::move(*text));
  }
  if (error) return fail(Errc::unavailable, "credentials: {} cannot be read: {}", folder, error.message());
  return {};
}

using ReadSecrets = Result<void>(const std::string& folder, NamedCredentials& credentials);

Result<NamedCredentials> read_named(const std::string& directory, const std::string& name, ReadSecrets read_secrets) {
  if (!is_name(name))
    return fail(Errc::invalid_argument, "credentials: expected a name of letters, digits, '-', '_' and '.', got \"{}\"",
                name);
  if (directory.empty()) return fail(Errc::not_found, "credentials: the scaler has none of the name {}", name);
  const std::string folder = directory + "/" + name;
  NamedCredentials credentials;
  if (auto read = read_secrets(folder, credentials); !read) return std::unexpected(read.error());
  for (const auto& [file, words] :
       {std::pair("/namespaces", &credentials.namespaces), std::pair("/nameServers", &credentials.name_servers),
        std::pair("/addresses", &credentials.name_servers)}) {
    std::error_code missing;
    if (!std::filesystem::exists(folder + file, missing) && !missing) continue;
    auto text = read_key(folder + file);
    if (!text) return std::unexpected(text.error());
    for (std::string& word : net::split_address_list(*text)) words->insert(std::move(word));
    if (words->empty()) return fail(Errc::unavailable, "credentials: {}{} is empty", folder, file);
  }
  return credentials;
}

}  // namespace

Result<void> check_use(const std::string& name, const NamedCredentials& credentials, const CredentialsUse& use) {
  if (!credentials.namespaces.empty() && use.namespace_ && !credentials.namespaces.contains(*use.namespace_)) {
    return fail(Errc::permission_denied, "credentials: {} are not for objects of namespace {}", name, *use.namespace_);
  }
  if (credentials.name_servers.empty()) return {};
  for (const std::string& name_server : use.name_servers) {
    if (!credentials.name_servers.contains(name_server))
      return fail(Errc::permission_denied, "credentials: {} are not for {} {}", name,
                  credentials.parameters.empty() ? "name server" : "address", name_server);
  }
  return {};
}

Result<wire::Credentials> Credentials::find(const std::string& name, const CredentialsUse& use) const {
  const auto configured = configured_.find(name);
  auto found = configured == configured_.end() ? read_named(directory_, name, read_keys) : configured->second;
  if (!found) return std::unexpected(found.error());
  if (use.namespace_ && found->name_servers.empty()) found->name_servers = use.allowed_addresses;
  if (auto allowed = check_use(name, *found, use); !allowed) return std::unexpected(allowed.error());
  if (found->keys.access_key.empty()) return fail(Errc::not_found, "credentials: {} have no accessKey", name);
  if (use.namespace_ && found->name_servers.empty()) {
    return fail(Errc::permission_denied,
                "credentials: {} must list the `nameServers` that they may be sent to before a ScaledObject can use "
                "them; add that key to their Secret, or set sources.rocketmq.allowedAddresses",
                name);
  }
  return std::move(found->keys);
}

Result<std::map<std::string, std::string>> Credentials::parameters(const std::string& name,
                                                                   const CredentialsUse& use) const {
  const auto configured = configured_.find(name);
  auto found = configured == configured_.end() ? read_named(directory_, name, read_parameters) : configured->second;
  if (!found) return std::unexpected(found.error());
  if (auto allowed = check_use(name, *found, use); !allowed) return std::unexpected(allowed.error());
  if (found->parameters.empty()) return fail(Errc::not_found, "credentials: {} have no parameters", name);
  if (use.namespace_ && found->name_servers.empty()) {
    return fail(Errc::permission_denied,
                "credentials: {} must list the `addresses` that they may be sent to before a ScaledObject can use them",
                name);
  }
  return std::move(found->parameters);
}

}  // namespace gantry::triggers
