// One client: its address, the account that it last used, and the decisions about its requests.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "authorization/account.h"
#include "authorization/signature_check.h"
#include "wire/message.h"

namespace gantry::authorization {

class Caller {
 public:
  void set_address(const wire::Host& address);
  // How the account was proven is not this class's concern: by a signature, or by the transport.
  void use(const std::shared_ptr<const Account>& account);
  const Account* account() const { return account_.get(); }  // Null before use().
  const wire::Host& address() const { return address_; }
  // The brokers that the account may not use. Null if there are none.
  const std::shared_ptr<const std::set<std::string, std::less<>>>& barred_brokers() const { return barred_brokers_; }
  std::string_view user() const { return account_ ? std::string_view(account_->credentials.access_key) : ""; }
  SignatureCheck& signature_check() { return signature_check_; }

  // The following need an account. They fail with permission_denied.
  Result<void> authorize(std::span<const Need> needs);
  // Offsets and keys can lead a broker to a message of any topic, so its record decides. `group` is the consumer's.
  Result<void> authorize_stored(const wire::MessageView& message, Actions actions, std::string_view group = {});

  // True if authorize() has already allowed Pub on this topic. It saves a send the search through the policy.
  bool is_known_to_publish(std::string_view topic) const {
    return (topic == last_published_ && !topic.empty()) || published_.contains(topic);
  }

 private:
  static constexpr std::size_t kPublishedMax = 64;  // Further topics are decided each time.

  Result<void> authorize_one(const Need& need) const;
  void forget_decisions();

  wire::Host address_;
  std::shared_ptr<const Account> account_;
  std::shared_ptr<const std::set<std::string, std::less<>>> barred_brokers_;
  SignatureCheck signature_check_;
  std::string last_published_;
  std::set<std::string, std::less<>> published_;
};

}  // namespace gantry::authorization
