// When the certificates that this process serves expire. Every function here may be called from any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace gantry::net {

class TlsContext;
struct TlsFiles;

struct CertificateExpiry {
  std::string file;
  std::string usage;             // "server", or "ca" for the CA that verifies clients.
  std::int64_t not_after_s = 0;  // Since the Unix epoch.
};

// The expiry of the first certificate of a server's chain to expire, and of the last of its CA certificates, because an
// old CA stays in the file during a rotation. Certificates that do not come from a file are left out.
std::vector<CertificateExpiry> expiry_of(TlsContext& context, const TlsFiles& files);

// TlsContext::server() calls this. A file that is loaded again replaces its entry.
void remember_served_certificates(const std::vector<CertificateExpiry>& certificates);
std::vector<CertificateExpiry> served_certificates();

}  // namespace gantry::net
