#include "kafka/security/aws_signature.h"

#include <absl/strings/escaping.h>
#include <absl/time/time.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "http/percent_encoding.h"

namespace gantry::kafka {
namespace {

const unsigned char* as_unsigned(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string sha256_hex(const std::string& text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(as_unsigned(text), text.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return absl::BytesToHexString(digest);
}

std::string hmac_sha256(const std::string& key, const std::string& text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), as_unsigned(text), text.size(),
       reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

}  // namespace

std::string encode_query(const std::map<std::string, std::string>& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", http::percent_encode(name), http::percent_encode(value));
  return text;
}

std::string signed_query(AwsRequest request, const AwsKeys& keys, std::chrono::sys_seconds now) {
  const std::string time =
      absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixSeconds(now.time_since_epoch().count()), absl::UTCTimeZone());
  const std::string date = time.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/{}/aws4_request", date, request.region, request.service);
  request.query.insert({{"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
                        {"X-Amz-Credential", keys.access_key_id + "/" + scope},
                        {"X-Amz-Date", time},
                        {"X-Amz-Expires", std::to_string(kAwsSignatureLifetime.count())},
                        {"X-Amz-SignedHeaders", "host"}});
  if (!keys.session_token.empty()) request.query["X-Amz-Security-Token"] = keys.session_token;
  const std::string query = encode_query(request.query);
  const std::string canonical = fmt::format("GET\n/\n{}\nhost:{}\n\nhost\n{}", query, request.host, sha256_hex(""));
  std::string key = "AWS4" + keys.secret_access_key;
  for (const std::string& part : {date, request.region, request.service, std::string("aws4_request")})
    key = hmac_sha256(key, part);
  const std::string signature =
      hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(canonical)));
  return query + "&X-Amz-Signature=" + absl::BytesToHexString(signature);
}

std::string msk_token(const std::string& region, const AwsKeys& keys, std::chrono::sys_seconds now) {
  const std::string host = fmt::format("kafka.{}.amazonaws.com", region);
  const std::string query =
      signed_query({host, "kafka-cluster", region, {{"Action", "kafka-cluster:Connect"}}}, keys, now);
  return absl::WebSafeBase64Escape(fmt::format("https://{}/?{}&User-Agent=gantry", host, query));
}

}  // namespace gantry::kafka
