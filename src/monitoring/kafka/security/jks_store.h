// Reads Java's JKS and JCEKS key stores, which OpenSSL does not know.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace gantry::kafka {

struct JksKey {
  std::string encrypted;           // a DER EncryptedPrivateKeyInfo
  std::vector<std::string> chain;  // DER certificates, the key's own first
};

struct JksStore {
  std::vector<std::string> trusted;  // DER certificates
  std::vector<JksKey> keys;
};

bool is_jks_store(std::string_view bytes);

// As in Java, the store's integrity is checked only if `password` is given. Errors: invalid_argument, and unimplemented
// for a store with secret keys.
Result<JksStore> parse_jks_store(std::string_view bytes, std::string_view password);

// Returns a DER PKCS#8 key. Errors: invalid_argument for a wrong password, and unimplemented for JCEKS's cipher.
Result<std::string> decrypt_jks_key(const JksKey& key, std::string_view password);

}  // namespace gantry::kafka
