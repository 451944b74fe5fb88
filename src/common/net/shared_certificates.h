// Parses each bundle of CA certificates once. A system's bundle takes about 1 MiB and tens of milliseconds, which
// every TLS context would otherwise spend again. The contexts keep their own stores, so none trusts another's CA.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <vector>

#include "base/error.h"

namespace gantry::net {

class SharedCertificates {
 public:
  // From any thread. Fails with invalid_argument if the text is damaged or has no certificate.
  static Result<std::shared_ptr<const SharedCertificates>> of_pem(const std::string& pem);
  // The same for a file, which is read again when it has changed.
  static Result<std::shared_ptr<const SharedCertificates>> of_file(const std::string& path);

  // The context may outlive this object.
  void add_to(SSL_CTX* context) const;

  // The first certificate, for libraries that load the system's bundle unless they are given a CA.
  const std::string& first_pem() const { return first_pem_; }

 private:
  static Result<std::shared_ptr<const SharedCertificates>> parse(const std::string& pem);

  std::vector<std::unique_ptr<X509, decltype(&X509_free)>> certificates_;
  std::string first_pem_;
};

}  // namespace gantry::net
