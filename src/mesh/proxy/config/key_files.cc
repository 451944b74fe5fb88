#include "proxy/config/key_files.h"

#include "net/text_file.h"

namespace gantry::proxy {
namespace {

Result<pull_via_pop::Users> read_key_lines(const std::string& file) {
  const auto text = net::read_text_file(file);
  if (!text) return std::unexpected(text.error());
  auto users = pull_via_pop::Users::parse(*text);
  if (!users) return std::unexpected(in_context(file, users.error()));
  return users;
}

}  // namespace

Result<void> load_own_key(Config& config) {
  const auto users = read_key_lines(config.acl.credentials_file);
  if (!users) return std::unexpected(users.error());
  if (users->secrets().size() != 1)
    return fail(Errc::invalid_argument, "{}: expected one ACCESS_KEY:SECRET_KEY line, got {}",
                config.acl.credentials_file, users->secrets().size());
  const auto& [name, secret] = *users->secrets().begin();
  config.acl.credentials = wire::Credentials{name, secret, {}};
  return {};
}

Result<void> load_grpc_keys(Config& config) {
  const auto users = read_key_lines(config.grpc_users_file);
  if (!users) return std::unexpected(users.error());
  const std::string& reader = config.grpc.metadata_user;
  if (config.grpc.users.contains(reader) && !users->secrets().contains(reader))
    return fail(Errc::invalid_argument, "{} no longer has {}, the --grpc-metadata-user", config.grpc_users_file,
                reader);
  config.grpc.users = users->secrets();
  return {};
}

Result<void> load_consumer_keys(Config& config) {
  auto users = read_key_lines(config.pull_via_pop.users_file);
  if (!users) return std::unexpected(users.error());
  config.pull_via_pop.users = std::move(*users);
  return {};
}

bool KeyFiles::is_empty() const {
  return config_.acl.credentials_file.empty() && config_.grpc_users_file.empty() &&
         config_.pull_via_pop.users_file.empty();
}

bool KeyFiles::reload() {
  bool has_changed = own_.reload([this] { return load_own_key(config_); });
  has_changed |= grpc_.reload([this] { return load_grpc_keys(config_); });
  has_changed |= consumers_.reload([this] { return load_consumer_keys(config_); });
  return has_changed;
}

}  // namespace gantry::proxy
