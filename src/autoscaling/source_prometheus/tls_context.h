// The TLS context for requests to a Prometheus server.
#pragma once

#include <cstdlib>

#include "net/shared_certificates.h"
#include "net/tls.h"
#include "source_prometheus/options.h"

namespace gantry::source_prometheus {

// All contexts share the system's CA certificates in memory.
inline Result<std::shared_ptr<net::TlsContext>> make_tls_context(const TlsOptions& options) {
  const char* system_file = std::getenv("SSL_CERT_FILE");
  const auto system =
      net::SharedCertificates::of_file(system_file != nullptr ? system_file : X509_get_default_cert_file());
  net::TlsFiles files;
  files.ca_text = options.ca.empty() && system ? (*system)->first_pem() : options.ca;
  files.certificate_text = options.certificate;
  files.key_text = options.key;
  files.verify_peer = options.verify;
  auto context = net::TlsContext::client(files);
  if (!context) return std::unexpected(in_context("ca, cert or key", context.error()));
  // As in KEDA, `ca` adds to the system's CA certificates, which may be missing.
  SSL_CTX* native = (*context)->native().native_handle();
  if (system) (*system)->add_to(native);
  SSL_CTX_set_default_verify_dir(native);
  return context;
}

}  // namespace gantry::source_prometheus
