#include "net/shared_certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <functional>
#include <map>
#include <mutex>

#include "net/text_file.h"

namespace gantry::net {
namespace {

using ParsedBundle = Result<std::shared_ptr<const SharedCertificates>>;

class BundleCache {
 public:
  explicit BundleCache(std::size_t key_bytes_max) : key_bytes_max_(key_bytes_max) {}

  // It parses under the lock, so that clients which start together still get one copy.
  ParsedBundle find_or_parse(const std::string& key, const std::function<ParsedBundle()>& parse) {
    const std::lock_guard lock(mutex_);
    if (const auto found = bundles_.find(key); found != bundles_.end()) return found->second;
    auto bundle = parse();
    if (!bundle) return bundle;
    if (key_bytes_ > key_bytes_max_) {
      bundles_.clear();
      key_bytes_ = 0;
    }
    key_bytes_ += key.size();
    return bundles_[key] = *bundle;
  }

 private:
  std::size_t key_bytes_max_;  // then the cache is cleared
  std::mutex mutex_;
  std::size_t key_bytes_ = 0;
  std::map<std::string, std::shared_ptr<const SharedCertificates>> bundles_;
};

}  // namespace

// The caches are never destroyed, because detached threads may use them while the process exits.
ParsedBundle SharedCertificates::of_pem(const std::string& pem) {
  static auto& cache = *new BundleCache(1 << 20);
  return cache.find_or_parse(pem, [&] { return parse(pem); });
}

ParsedBundle SharedCertificates::of_file(const std::string& path) {
  static auto& cache = *new BundleCache(256);  // the names of a few versions
  struct stat file{};
  if (stat(path.c_str(), &file) != 0) return fail(Errc::invalid_argument, "{}: cannot be opened", path);
  const std::string version =
      fmt::format("{} {} {} {}.{}", file.st_dev, file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
  return cache.find_or_parse(version, [&] {
    const auto pem = read_text_file(path);
    return pem ? parse(*pem) : std::unexpected(pem.error());
  });
}

ParsedBundle SharedCertificates::parse(const std::string& pem) {
  using OwnedBio = std::unique_ptr<BIO, decltype(&BIO_free)>;
  auto bundle = std::make_shared<SharedCertificates>();
  const OwnedBio in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  std::string no_password;  // Without one, OpenSSL could prompt for it.
  while (X509* certificate = PEM_read_bio_X509_AUX(in.get(), nullptr, nullptr, no_password.data()))
    bundle->certificates_.emplace_back(certificate, X509_free);
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!is_at_end || bundle->certificates_.empty())
    return fail(Errc::invalid_argument, "CA certificate {} is damaged or missing", bundle->certificates_.size() + 1);

  const OwnedBio out(BIO_new(BIO_s_mem()), BIO_free);
  PEM_write_bio_X509(out.get(), bundle->certificates_.front().get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  bundle->first_pem_.assign(text, static_cast<std::size_t>(size));
  return bundle;
}

void SharedCertificates::add_to(SSL_CTX* context) const {
  for (const auto& certificate : certificates_) X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
}

}  // namespace gantry::net
