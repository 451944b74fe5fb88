#include "authorization/directory.h"

#include <algorithm>
#include <utility>

#include "authorization/request_rules.h"

namespace gantry::authorization {
namespace {

bool has_policies(const Source& source) { return source.listing && source.listing->has_policies; }

bool has_source_rules(const Policy& policy) {
  const auto has_sources = [](const PolicyEntry& entry) { return entry.sources.has_value(); };
  return std::ranges::any_of(policy.custom, has_sources) || std::ranges::any_of(policy.defaults, has_sources);
}

// A broker that authenticates and has no policy at all is taken to need none.
bool applies_policies(const Source& source, const DirectoryOptions& options) {
  return options.requires_policies || has_policies(source) || (source.listing->text.policies && !source.authenticates);
}

Account merge_account(const std::string& name, std::span<const Source> deciding, const DirectoryOptions& options) {
  Account account{.credentials = {.access_key = name}, .is_known_everywhere = true};
  for (const Source& source : deciding) {
    const auto found = source.listing->users.find(name);
    if (found == source.listing->users.end()) {
      account.is_known_everywhere = false;
      if (!source.authenticates) account.refusal = fmt::format("does not exist on broker {}", source.broker);
      continue;
    }
    const Listing::User& user = found->second;
    std::string& secret = account.credentials.secret_key;
    if (secret.empty()) secret = user.secret;
    if (secret != user.secret) account.refusal = fmt::format("has another password on broker {}", source.broker);
    if (user.is_disabled) account.refusal = fmt::format("is disabled on broker {}", source.broker);
    if (user.is_super || !applies_policies(source, options)) continue;
    account.policies.push_back(user.policy);
    account.has_source_rules |= has_source_rules(*user.policy);
  }
  return account;
}

bool is_super_everywhere(const wire::Credentials& key, std::span<const Source> deciding) {
  return !deciding.empty() && std::ranges::all_of(deciding, [&](const Source& source) {
    const auto found = source.listing->users.find(key.access_key);
    if (found == source.listing->users.end()) return false;
    return found->second.is_super && !found->second.is_disabled && found->second.secret == key.secret_key;
  });
}

std::optional<wire::Credentials> find_super_user(std::span<const Source> deciding, const DirectoryOptions& options) {
  if (options.own) return is_super_everywhere(*options.own, deciding) ? options.own : std::nullopt;
  for (const auto& [name, secret] : options.file_users) {
    if (wire::Credentials key{name, secret, {}}; is_super_everywhere(key, deciding)) return key;
  }
  return std::nullopt;
}

}  // namespace

Directory::Directory(std::span<const Source> sources, const DirectoryOptions& options) {
  // A new broker has no policies yet, and must not lock everybody out of the others.
  const bool any_has_policies = std::ranges::any_of(sources, has_policies);
  std::vector<Source> deciding;
  bool has_other_brokers = false, others_authenticate = false;
  for (const Source& source : sources) {
    brokers_authenticate_ |= source.authenticates;
    const auto is_copy = [&](const Source& other) {
      return other.listing == source.listing && other.authenticates == source.authenticates;
    };
    if (!source.listing || (any_has_policies && !has_policies(source))) {
      has_other_brokers = true;
      others_authenticate |= source.authenticates;
    } else if (std::ranges::none_of(deciding, is_copy)) {
      deciding.push_back(source);
    }
  }
  has_stored_users_ = !deciding.empty();
  super_user_ = find_super_user(deciding, options);

  for (const Source& source : deciding) {
    for (const auto& [name, user] : source.listing->users) {
      if (accounts_.contains(name)) continue;
      Account account = merge_account(name, deciding, options);
      account.is_known_everywhere &= !others_authenticate;
      accounts_.emplace(name, std::make_shared<const Account>(std::move(account)));
    }
  }
  if (!options.admits_file_users || !has_other_brokers || !std::ranges::all_of(deciding, &Source::authenticates))
    return;
  for (const auto& [name, secret] : options.file_users)
    accounts_.emplace(name, std::make_shared<const Account>(Account{.credentials = {name, secret, {}}}));
}

const std::shared_ptr<const Account>* Directory::find(std::string_view user) const {
  const auto found = accounts_.find(user);
  return found == accounts_.end() ? nullptr : &found->second;
}

const wire::Credentials& Directory::signer_of(const Account& account, const wire::Command& request) const {
  if (!super_user_ || !(account.has_source_rules || settles_retried_message(request))) return account.credentials;
  const auto* current = find(account.credentials.access_key);
  const bool is_covered = current != nullptr && (*current)->is_known_everywhere && (*current)->refusal.empty();
  return is_covered ? *super_user_ : account.credentials;
}

}  // namespace gantry::authorization
