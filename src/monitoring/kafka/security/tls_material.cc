#include "kafka/security/tls_material.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "kafka/model/owned.h"
#include "kafka/security/jks_store.h"

namespace gantry::kafka {
namespace {

using Bio = Owned<BIO, BIO_free>;
using Certificate = Owned<X509, X509_free>;
using PrivateKey = Owned<EVP_PKEY, EVP_PKEY_free>;

struct StoreContent {
  std::vector<Certificate> certificates;
  PrivateKey key;
};

// OpenSSL's errors are kept per thread, where librdkafka would report them as its own.
struct OpensslErrorsCleared {
  ~OpensslErrorsCleared() { ERR_clear_error(); }
};

Bio bio_of(const std::string& bytes) { return Bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()))); }

std::string text_of(const Bio& bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return size > 0 ? std::string(data, static_cast<std::size_t>(size)) : std::string();
}

std::string to_pem(const std::vector<Certificate>& certificates) {
  const Bio out(BIO_new(BIO_s_mem()));
  for (const Certificate& certificate : certificates) PEM_write_bio_X509(out.get(), certificate.get());
  return text_of(out);
}

std::string keytool_command(const KeyStore& store) {
  return fmt::format("keytool -importkeystore -srckeystore '{0}' -destkeystore '{0}.p12' -deststoretype PKCS12",
                     store.name);
}

Result<StoreContent> read_pem_store(const KeyStore& store, std::string key_password) {
  StoreContent content;
  const Bio certificates = bio_of(store.bytes);
  // With a password, even an empty one, OpenSSL does not prompt for one.
  while (X509* certificate = PEM_read_bio_X509(certificates.get(), nullptr, nullptr, key_password.data()))
    content.certificates.emplace_back(certificate);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return fail(Errc::invalid_argument, "{}: PEM block {} is damaged", store.name, content.certificates.size() + 1);
  content.key.reset(PEM_read_bio_PrivateKey(bio_of(store.bytes).get(), nullptr, nullptr, key_password.data()));
  return content;
}

Result<StoreContent> read_pkcs12_store(const KeyStore& store) {
  const Owned<PKCS12, PKCS12_free> parsed(d2i_PKCS12_bio(bio_of(store.bytes).get(), nullptr));
  if (!parsed) return fail(Errc::invalid_argument, "{}: expected PEM, PKCS12 or JKS", store.name);
  // Java takes any password for a store without a MAC, such as its own cacerts. OpenSSL insists on checking one.
  if (PKCS12_mac_present(parsed.get()) == 0)
    PKCS12_set_mac(parsed.get(), store.password.c_str(), -1, nullptr, 0, 1, nullptr);
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(parsed.get(), store.password.c_str(), &key, &own, &others) != 1) {
    if (PKCS12_verify_mac(parsed.get(), store.password.c_str(), -1) != 1)
      return fail(Errc::invalid_argument, "{}: the store's password is {}", store.name,
                  store.password.empty() ? "missing" : "wrong");
    return fail(Errc::invalid_argument,
                "{}: cannot be decrypted; if it has an old cipher such as RC2, convert it with a current JDK: {}",
                store.name, keytool_command(store));
  }
  StoreContent content;
  content.key.reset(key);
  if (own != nullptr) content.certificates.emplace_back(own);
  while (X509* certificate = sk_X509_shift(others)) content.certificates.emplace_back(certificate);
  sk_X509_free(others);
  return content;
}

Certificate certificate_of(std::string_view der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  return Certificate(d2i_X509(nullptr, &bytes, std::ssize(der)));
}

enum class StoreUse { trust, identity };

Result<StoreContent> read_jks_store(const KeyStore& store, const std::string& key_password, StoreUse use) {
  const auto failure = [&](const Error& error) {
    const std::string advice = error.code == Errc::unimplemented ? "; convert it with: " + keytool_command(store) : "";
    return fail(Errc::invalid_argument, "{}: {}{}", store.name, error.message, advice);
  };
  auto parsed = parse_jks_store(store.bytes, store.password);
  if (!parsed) return failure(parsed.error());
  StoreContent content;
  std::vector<std::string> certificates = std::move(parsed->trusted);
  if (use == StoreUse::trust) {
    for (const JksKey& key : parsed->keys) {
      if (!key.chain.empty()) certificates.push_back(key.chain.front());  // Java trusts these too
    }
  } else if (!parsed->keys.empty()) {
    const auto key = decrypt_jks_key(parsed->keys.front(), key_password.empty() ? store.password : key_password);
    if (!key) return failure(key.error());
    content.key.reset(d2i_PrivateKey_bio(bio_of(*key).get(), nullptr));
    if (!content.key) return fail(Errc::invalid_argument, "{}: the private key is damaged", store.name);
    certificates = parsed->keys.front().chain;
  }
  for (const std::string& der : certificates) {
    if (!content.certificates.emplace_back(certificate_of(der)))
      return fail(Errc::invalid_argument, "{}: certificate {} is damaged", store.name, content.certificates.size());
  }
  return content;
}

// The format is taken from the content, because Java also reads a PKCS12 store that is declared as JKS.
Result<StoreContent> read_store(const KeyStore& store, const std::string& key_password, StoreUse use) {
  const OpensslErrorsCleared cleared;
  if (is_jks_store(store.bytes)) return read_jks_store(store, key_password, use);
  return store.bytes.contains("-----BEGIN ") ? read_pem_store(store, key_password) : read_pkcs12_store(store);
}

Result<void> add_client_identity(const KeyStore& store, const std::string& key_password, TlsMaterial& material) {
  auto content = read_store(store, key_password, StoreUse::identity);
  if (!content) return std::unexpected(content.error());
  if (!content->key && store.bytes.contains("ENCRYPTED")) {
    return fail(Errc::invalid_argument, "{}: the private key is encrypted, and its password is {}", store.name,
                key_password.empty() ? "missing" : "wrong");
  }
  // Java accepts a keystore without a key, and then sends no certificate.
  if (!content->key && !store.bytes.contains("-----BEGIN ")) return {};
  if (!content->key) return fail(Errc::invalid_argument, "{}: has no private key", store.name);
  if (content->certificates.empty()) return fail(Errc::invalid_argument, "{}: has no certificate", store.name);
  const OpensslErrorsCleared cleared;
  if (X509_check_private_key(content->certificates.front().get(), content->key.get()) != 1)
    return fail(Errc::invalid_argument, "{}: the private key does not belong to the first certificate", store.name);
  // The chain appears twice when one file is given as both the certificate and the key.
  auto& chain = content->certificates;
  const auto is_first = [&](const Certificate& other) { return X509_cmp(chain.front().get(), other.get()) == 0; };
  chain.erase(std::find_if(chain.begin() + 1, chain.end(), is_first), chain.end());
  material.certificate_pem = to_pem(content->certificates);
  const Bio key(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(key.get(), content->key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  material.key_pem = text_of(key);
  return {};
}

}  // namespace

Result<std::string> trusted_certificates(const KeyStore& truststore) {
  const auto content = read_store(truststore, "", StoreUse::trust);
  if (!content) return std::unexpected(content.error());
  if (content->certificates.empty()) return fail(Errc::invalid_argument, "{}: has no certificate", truststore.name);
  return to_pem(content->certificates);
}

Result<TlsMaterial> tls_material(const ConnectionSettings& settings) {
  TlsMaterial material;
  const KeyStore truststore =
      settings.ca_pem.empty() ? settings.truststore : KeyStore{"CA certificate", settings.ca_pem, ""};
  if (!truststore.bytes.empty()) {
    auto pem = trusted_certificates(truststore);
    if (!pem) return std::unexpected(pem.error());
    material.ca_pem = std::move(*pem);
  }
  const KeyStore keystore =
      settings.certificate_pem.empty()
          ? settings.keystore
          : KeyStore{"client certificate and key", settings.certificate_pem + "\n" + settings.key_pem, ""};
  if (keystore.bytes.empty()) return material;
  if (auto added = add_client_identity(keystore, settings.key_password, material); !added)
    return std::unexpected(added.error());
  return material;
}

bool certificate_names(std::string_view der, const std::string& name) {
  const Certificate certificate = certificate_of(der);
  return certificate && (X509_check_ip_asc(certificate.get(), name.c_str(), 0) == 1 ||
                         X509_check_host(certificate.get(), name.data(), name.size(), 0, nullptr) == 1);
}

}  // namespace gantry::kafka
