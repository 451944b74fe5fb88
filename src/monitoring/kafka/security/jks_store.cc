#include "kafka/security/jks_store.h"

#include <openssl/pkcs12.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "kafka/model/java_fields.h"
#include "kafka/model/owned.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kSha1Bytes = SHA_DIGEST_LENGTH;
constexpr std::uint32_t kJksKeyEntry = 1;
constexpr std::uint32_t kJksCertificateEntry = 2;
constexpr std::string_view kJksKeyAlgorithm = "1.3.6.1.4.1.42.2.17.1.1";

std::string sha1_of(const std::string& bytes) {
  std::string digest(kSha1Bytes, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

// Java hashes a password as UTF-16, which OpenSSL produces for PKCS12 with two terminating bytes.
std::string java_password_bytes(std::string_view password) {
  unsigned char* wide = nullptr;
  int size = 0;
  if (password.empty() || !OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), &wide, &size))
    return {};
  std::string bytes(reinterpret_cast<const char*>(wide), static_cast<std::size_t>(size) - 2);
  OPENSSL_free(wide);
  return bytes;
}

std::string take_jks_certificate(JavaFields& fields, std::uint32_t version) {
  if (version > 1) fields.with_length(2);  // its type, which is always "X.509"
  return fields.with_length(4);
}

}  // namespace

bool is_jks_store(std::string_view bytes) {
  return bytes.starts_with("\xFE\xED\xFE\xED") || bytes.starts_with("\xCE\xCE\xCE\xCE");
}

Result<JksStore> parse_jks_store(std::string_view bytes, std::string_view password) {
  JavaFields fields{bytes};
  fields.bytes(4);
  const std::uint32_t version = fields.number(4);
  JksStore store;
  for (std::uint32_t entries = fields.number(4); entries > 0 && !fields.truncated; --entries) {
    const std::uint32_t kind = fields.number(4);
    fields.with_length(2);  // the alias
    fields.bytes(8);        // the creation time
    if (kind == kJksCertificateEntry) {
      store.trusted.push_back(take_jks_certificate(fields, version));
    } else if (kind == kJksKeyEntry) {
      JksKey& key = store.keys.emplace_back(JksKey{fields.with_length(4), {}});
      for (std::uint32_t count = fields.number(4); count > 0 && !fields.truncated; --count)
        key.chain.push_back(take_jks_certificate(fields, version));
    } else if (!fields.truncated) {
      return fail(Errc::unimplemented, "has an entry that is neither a certificate nor a private key");
    }
  }
  const std::string signed_part(bytes.substr(0, bytes.size() - fields.rest.size()));
  const std::string_view digest = fields.bytes(kSha1Bytes);
  if (fields.truncated) return fail(Errc::invalid_argument, "the JKS store is truncated or damaged");
  if (!password.empty() && digest != sha1_of(java_password_bytes(password) + "Mighty Aphrodite" + signed_part))
    return fail(Errc::invalid_argument, "the store's password is wrong");
  return store;
}

// The ciphertext is a salt, the key XORed with a chain of SHA-1 digests, and a digest of the key.
Result<std::string> decrypt_jks_key(const JksKey& key, std::string_view password) {
  const auto* der = reinterpret_cast<const unsigned char*>(key.encrypted.data());
  const Owned<X509_SIG, X509_SIG_free> info(d2i_X509_SIG(nullptr, &der, std::ssize(key.encrypted)));
  if (!info) return fail(Errc::invalid_argument, "the private key is damaged");
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(info.get(), &algorithm, &octets);
  std::array<char, 64> identifier{};
  OBJ_obj2txt(identifier.data(), identifier.size(), algorithm->algorithm, /*no_name=*/1);
  const std::string data(reinterpret_cast<const char*>(ASN1_STRING_get0_data(octets)),
                         static_cast<std::size_t>(ASN1_STRING_length(octets)));
  if (identifier.data() != kJksKeyAlgorithm || data.size() <= 2 * kSha1Bytes)
    return fail(Errc::unimplemented, "private keys in JCEKS stores are not supported");

  const std::string secret = java_password_bytes(password);
  std::string block = data.substr(0, kSha1Bytes);
  std::string plain = data.substr(kSha1Bytes, data.size() - 2 * kSha1Bytes);
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % kSha1Bytes == 0) block = sha1_of(block.insert(0, secret));
    plain[i] = static_cast<char>(plain[i] ^ block[i % kSha1Bytes]);
  }
  if (!data.ends_with(sha1_of(secret + plain)))
    return fail(Errc::invalid_argument, "the private key's password is {}", password.empty() ? "missing" : "wrong");
  return plain;
}

}  // namespace gantry::kafka
