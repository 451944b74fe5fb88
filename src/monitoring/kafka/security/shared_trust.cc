#include "kafka/security/shared_trust.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

namespace gantry::kafka {
namespace {

const TrustedBundles*& trust_of_next_context() {
  thread_local const TrustedBundles* bundles = nullptr;
  return bundles;
}

void on_new_context(void* context, void* /*data*/, CRYPTO_EX_DATA* /*all*/, int /*index*/, long /*number*/,
                    void* /*argument*/) {
  const TrustedBundles* bundles = std::exchange(trust_of_next_context(), nullptr);
  if (bundles == nullptr) return;
  for (const auto& bundle : *bundles) bundle->add_to(static_cast<SSL_CTX*>(context));
}

std::string first_readable(std::initializer_list<const char*> paths) {
  for (const char* path : paths) {
    if (path != nullptr && access(path, R_OK) == 0) return path;
  }
  return {};
}

bool add_bundle_file(const std::string& path, TrustedBundles& bundles) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  const auto bundle = net::SharedCertificates::of_file(path);
  if (bundle) bundles.push_back(*bundle);
  return bundle.has_value();
}

// Returns what is left for librdkafka to load, if anything. A directory costs little, because it is read on demand.
std::string add_system_bundles(TrustedBundles& bundles) {
  const bool has_file = add_bundle_file(first_readable({std::getenv("SSL_CERT_FILE")}), bundles);
  const char* directory = std::getenv("SSL_CERT_DIR");
  if (bundles.empty() && directory == nullptr) {
    // A bundled OpenSSL does not know where this system keeps them. librdkafka knows these places and rarer ones.
    const std::string usual = first_readable({"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                                              "/etc/ssl/cert.pem", "/etc/ssl/certs/ca-certificates.crt"});
    return add_bundle_file(usual, bundles) ? "" : "probe";
  }
  const std::string location = first_readable(
      {directory, has_file ? nullptr : X509_get_default_cert_file(), X509_get_default_cert_dir(), "/etc/ssl/certs"});
  return add_bundle_file(location, bundles) ? "" : location;
}

}  // namespace

Result<TrustedBundles> select_trust(const ConnectionSettings& settings, const std::string& ca_pem,
                                    Properties& properties) {
  TrustedBundles bundles;
  if (!ca_pem.empty()) {
    const auto own = net::SharedCertificates::of_pem(ca_pem);
    if (!own) return std::unexpected(own.error());
    bundles.push_back(*own);
  }
  std::string location = ca_pem.empty() ? settings.ca_directory : "";
  if (settings.with_system_ca || (ca_pem.empty() && location.empty())) location = add_system_bundles(bundles);
  if (!bundles.empty()) properties["ssl.ca.pem"] = bundles.front()->first_pem();
  if (!location.empty()) properties["ssl.ca.location"] = std::move(location);
  return bundles;
}

void with_trust(const TrustedBundles& bundles, const std::function<void()>& create) {
  [[maybe_unused]] static const int registered = SSL_CTX_get_ex_new_index(0, nullptr, on_new_context, nullptr, nullptr);
  trust_of_next_context() = &bundles;
  create();
  trust_of_next_context() = nullptr;
}

}  // namespace gantry::kafka
