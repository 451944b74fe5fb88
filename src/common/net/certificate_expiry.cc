#include "net/certificate_expiry.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <ctime>
#include <mutex>
#include <optional>

#include "net/tls.h"

namespace gantry::net {

namespace {

struct ServedCertificates {
  std::mutex mutex;
  std::vector<CertificateExpiry> list;  // One entry for each configured file.
};

ServedCertificates& served() {
  static ServedCertificates certificates;
  return certificates;
}

std::int64_t not_after_s(const X509* certificate) {
  std::tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? timegm(&time) : 0;
}

std::optional<std::int64_t> chain_expiry_s(SSL_CTX* context) {
  const X509* leaf = SSL_CTX_get0_certificate(context);
  if (leaf == nullptr) return std::nullopt;
  std::int64_t first = not_after_s(leaf);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  for (int i = 0; i < sk_X509_num(chain); ++i) first = std::min(first, not_after_s(sk_X509_value(chain, i)));
  return first;
}

std::optional<std::int64_t> ca_expiry_s(SSL_CTX* context) {
  std::optional<std::int64_t> last;
  const auto* objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    if (const X509* ca = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i)))
      last = std::max(last.value_or(0), not_after_s(ca));
  }
  return last;
}

}  // namespace

std::vector<CertificateExpiry> expiry_of(TlsContext& context, const TlsFiles& files) {
  SSL_CTX* native = context.native().native_handle();
  std::vector<CertificateExpiry> all;
  if (const auto at = chain_expiry_s(native); at && !files.certificate_file.empty())
    all.push_back({files.certificate_file, "server", *at});
  if (const auto at = ca_expiry_s(native); at && !files.ca_file.empty()) all.push_back({files.ca_file, "ca", *at});
  return all;
}

void remember_served_certificates(const std::vector<CertificateExpiry>& certificates) {
  const std::scoped_lock lock(served().mutex);
  for (const CertificateExpiry& loaded : certificates) {
    std::erase_if(served().list, [&](const CertificateExpiry& known) {
      return known.file == loaded.file && known.usage == loaded.usage;
    });
    served().list.push_back(loaded);
  }
}

std::vector<CertificateExpiry> served_certificates() {
  const std::scoped_lock lock(served().mutex);
  return served().list;
}

}  // namespace gantry::net
