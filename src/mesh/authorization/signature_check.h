// Verifies the signatures of one connection's requests. Unlike wire::verify(), it sets up a key only once and does not
// copy the body.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <vector>

#include "wire/command.h"

namespace gantry::authorization {

class SignatureCheck {
 public:
  bool is_signed_with(const wire::Command& request, const std::string& secret);

 private:
  struct FreeMac {
    void operator()(EVP_MAC_CTX* mac) const;
  };
  bool start(const std::string& secret);

  std::unique_ptr<EVP_MAC_CTX, FreeMac> mac_;
  std::string secret_;
};

}  // namespace gantry::authorization
