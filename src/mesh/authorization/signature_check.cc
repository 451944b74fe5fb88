#include "authorization/signature_check.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "wire/signature.h"

namespace gantry::authorization {
namespace {

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

// The values in the order of their names. Of a repeated name the last counts, as it does for every reader.
std::string signed_values(const wire::Command& request) {
  constexpr std::int16_t kJava4_9_3 = 399;  // Up to this version, clients add the flag below after they have signed.
  std::vector<wire::Fields::Entry> entries;
  entries.reserve(request.fields.size());
  std::size_t bytes = 0;
  for (const wire::Fields::Entry& entry : request.fields) {
    if (entry.first == wire::kSignatureField) continue;
    if (request.version <= kJava4_9_3 && entry.first == "_UNIQUE_KEY_QUERY") continue;
    bytes += entry.second.size();
    auto at = entries.end();  // Most clients send the names nearly in order.
    while (at != entries.begin() && at[-1].first > entry.first) --at;
    if (at != entries.begin() && at[-1].first == entry.first) {
      at[-1] = entry;
    } else {
      entries.insert(at, entry);
    }
  }
  std::string values;
  values.reserve(bytes);
  for (const auto& [name, value] : entries) values += value;
  return values;
}

}  // namespace

void SignatureCheck::FreeMac::operator()(EVP_MAC_CTX* mac) const { EVP_MAC_CTX_free(mac); }

bool SignatureCheck::start(const std::string& secret) {
  if (mac_ && secret == secret_) return EVP_MAC_init(mac_.get(), nullptr, 0, nullptr) == 1;
  EVP_MAC* hmac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
  mac_.reset(hmac == nullptr ? nullptr : EVP_MAC_CTX_new(hmac));
  EVP_MAC_free(hmac);
  std::string digest = "SHA1";
  const std::array parameters{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
                              OSSL_PARAM_construct_end()};
  if (mac_ && EVP_MAC_init(mac_.get(), bytes_of(secret), secret.size(), parameters.data()) != 1) mac_.reset();
  secret_ = secret;
  return mac_ != nullptr;
}

bool SignatureCheck::is_signed_with(const wire::Command& request, const std::string& secret) {
  constexpr std::size_t kMacBytes = 20, kBase64Bytes = 28;
  const std::string_view signature = request.fields.get(wire::kSignatureField);
  if (secret.empty() || signature.size() != kBase64Bytes || !start(secret)) return false;
  const std::string values = signed_values(request);
  std::array<unsigned char, kMacBytes> mac{};
  std::size_t mac_bytes = 0;
  if (EVP_MAC_update(mac_.get(), bytes_of(values), values.size()) != 1 ||
      EVP_MAC_update(mac_.get(), bytes_of(request.body), request.body.size()) != 1 ||
      EVP_MAC_final(mac_.get(), mac.data(), &mac_bytes, mac.size()) != 1)
    return false;
  std::array<unsigned char, kBase64Bytes + 1> expected{};
  EVP_EncodeBlock(expected.data(), mac.data(), kMacBytes);
  return CRYPTO_memcmp(expected.data(), signature.data(), kBase64Bytes) == 0;
}

}  // namespace gantry::authorization
