#include "kafka/security/aws_credentials.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cstdlib>
#include <random>
#include <thread>

#include "base/letter_case.h"
#include "base/parse_number.h"
#include "base/rfc3339.h"
#include "base/trim.h"
#include "http/url.h"
#include "kafka/config/aws_endpoints.h"
#include "kafka/security/aws_signature.h"
#include "kafka/security/blocking_http.h"
#include "net/text_file.h"

namespace gantry::kafka {
namespace {

using std::chrono::sys_seconds;

constexpr std::size_t kAwsBytesMax = 65'536;  // of a token file or a response
constexpr const char* kStsVersion = "2011-06-15";
constexpr int kAwsAttempts = 3;  // the default of AWS_MAX_ATTEMPTS
constexpr int kAwsAttemptsMax = 10;
constexpr std::chrono::milliseconds kAwsFirstBackoff{500};

struct AwsCredentials {
  AwsKeys keys;
  sys_seconds expires_at = sys_seconds::max();
};

sys_seconds wall_time() { return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()); }

// The first of the variables that has a value.
std::string aws_variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);
    if (value != nullptr && !trimmed(value).empty()) return std::string(trimmed(value));
  }
  return {};
}

// Read for each request, because the kubelet rotates these files.
Result<std::string> read_identity_token(const std::string& path) {
  const auto text = net::read_text_file(path, kAwsBytesMax);
  if (!text) return text;
  if (trimmed(*text).empty()) return fail(Errc::unauthenticated, "{} is empty", path);
  return std::string(trimmed(*text));
}

// STS's responses are flat enough for this, and the values that we read need no escaping.
std::string xml_element(std::string_view xml, std::string_view name) {
  const std::size_t tag = xml.find(fmt::format("<{}>", name));
  if (tag == std::string_view::npos) return {};
  xml.remove_prefix(tag + name.size() + 2);
  return std::string(trimmed(xml.substr(0, xml.find('<'))));
}

Result<AwsCredentials> temporary_credentials(AwsKeys keys, const std::string& expiration) {
  const auto expires_ms = parse_rfc3339_ms(expiration);
  if (keys.access_key_id.empty() || keys.secret_access_key.empty() || !expires_ms)
    return fail(Errc::corrupt, "the response has no credentials with an expiration time");
  return AwsCredentials{std::move(keys), sys_seconds(std::chrono::seconds(*expires_ms / 1'000))};
}

// Retries with exponential backoff and full jitter, as the SDKs' standard mode does.
Result<http::GetResult> aws_request(const std::string& url, const http::GetOptions& options,
                                    Clock::time_point deadline) {
  const int attempts =
      std::min(parse_number<int>(aws_variable({"AWS_MAX_ATTEMPTS"})).value_or(kAwsAttempts), kAwsAttemptsMax);
  std::minstd_rand random(std::random_device{}());
  auto backoff = kAwsFirstBackoff;
  for (int attempt = 1;; ++attempt, backoff *= 2) {
    auto response = blocking_request(url, options, deadline);
    const bool transient = response ? is_transient_aws_error(response->status, xml_element(response->body, "Code"))
                                    : response.error().code == Errc::unavailable;
    const auto retry_at = Clock::now() + backoff * std::uniform_int_distribution(0, 100)(random) / 100;
    if (!transient || attempt >= attempts || retry_at >= deadline) return response;
    std::this_thread::sleep_until(retry_at);
  }
}

// ECS gives only a path. Empty outside a container with a role.
std::string container_credentials_url() {
  const std::string path = aws_variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
  if (path.empty()) return aws_variable({"AWS_CONTAINER_CREDENTIALS_FULL_URI"});
  const std::string agent = aws_variable({"AWS_CONTAINER_SERVICE_ENDPOINT"});
  return (agent.empty() ? "http://169.254.170.2" : agent) + path;
}

class CredentialChain {
 public:
  CredentialChain(StsEndpoint sts, Clock::time_point deadline) : sts_(std::move(sts)), deadline_(deadline) {}

  Result<AwsCredentials> resolve(const AwsSettings& aws) const {
    auto base = aws.keys.access_key_id.empty() ? own_identity() : AwsCredentials{aws.keys};
    if (!base || aws.role_arn.empty()) return base;
    // With IRSA, manifests often name the role that the pod already has, and a role may not assume itself by default.
    if (aws.keys.access_key_id.empty() && uses_web_identity() && aws.role_arn == aws_variable({"AWS_ROLE_ARN"}))
      return base;
    return from_step("STS AssumeRole", assume_role(aws, base->keys));
  }

 private:
  static Result<AwsCredentials> from_step(std::string_view step, Result<AwsCredentials> credentials) {
    if (!credentials) return std::unexpected(in_context(step, credentials.error()));
    return credentials;
  }

  static bool uses_web_identity() {
    return aws_variable({"AWS_ACCESS_KEY_ID"}).empty() && !aws_variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}).empty();
  }

  Result<AwsCredentials> own_identity() const {
    const AwsKeys keys{aws_variable({"AWS_ACCESS_KEY_ID"}), aws_variable({"AWS_SECRET_ACCESS_KEY"}),
                       aws_variable({"AWS_SESSION_TOKEN"})};
    if (keys.access_key_id.empty() != keys.secret_access_key.empty())
      return fail(Errc::unauthenticated, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
    if (!keys.access_key_id.empty()) return AwsCredentials{keys};
    if (uses_web_identity()) return from_step("STS AssumeRoleWithWebIdentity", web_identity());
    if (const std::string url = container_credentials_url(); !url.empty())
      return from_step("container credentials endpoint", container_identity(url));
    return fail(Errc::unauthenticated,
                "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the pod a role with IRSA "
                "or EKS Pod Identity; profiles and the instance metadata service are not used");
  }

  Result<AwsCredentials> web_identity() const {
    const std::string role = aws_variable({"AWS_ROLE_ARN"});
    if (role.empty()) return fail(Errc::unauthenticated, "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
    const auto token = read_identity_token(aws_variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}));
    if (!token) return std::unexpected(token.error());
    const auto origin = sts_origin();
    if (!origin) return std::unexpected(origin.error());
    http::GetOptions options;
    options.headers["Content-Type"] = "application/x-www-form-urlencoded";
    options.post_body = encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                                      {"Version", kStsVersion},
                                      {"RoleArn", role},
                                      {"RoleSessionName", session_name("")},
                                      {"WebIdentityToken", *token}});
    return call_sts(*origin + "/", std::move(options));
  }

  Result<AwsCredentials> container_identity(const std::string& url) const {
    if (!is_container_credentials_url(url))
      return fail(
          Errc::unauthenticated,
          "AWS_CONTAINER_CREDENTIALS_FULL_URI or _RELATIVE_URI must be HTTPS, loopback, or the agent of EKS or ECS");
    const std::string file = aws_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"});
    const auto token = file.empty() ? aws_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN"}) : read_identity_token(file);
    if (!token) return std::unexpected(token.error());
    if (token->find_first_of("\r\n") != std::string::npos)
      return fail(Errc::unauthenticated, "the token has more than one line");
    http::GetOptions options;
    options.body_bytes_max = kAwsBytesMax;
    if (!token->empty()) options.headers["Authorization"] = *token;
    const auto response = aws_request(url, options, deadline_);
    if (!response) return std::unexpected(response.error());
    if (response->status != 200) return fail(Errc::unauthenticated, "HTTP status {}", response->status);
    boost::system::error_code ignored;  // invalid JSON parses as null
    const boost::json::value body = boost::json::parse(response->body, ignored);
    const auto field = [&](std::string_view name) {
      const auto* value = body.is_object() ? body.get_object().if_contains(name) : nullptr;
      return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
    };
    return temporary_credentials({field("AccessKeyId"), field("SecretAccessKey"), field("Token")}, field("Expiration"));
  }

  Result<AwsCredentials> assume_role(const AwsSettings& aws, const AwsKeys& keys) const {
    const auto origin = sts_origin();
    if (!origin) return std::unexpected(origin.error());
    AwsRequest request{origin->substr(origin->find("//") + 2),
                       "sts",
                       sts_.signing_region,
                       {{"Action", "AssumeRole"},
                        {"Version", kStsVersion},
                        {"RoleArn", aws.role_arn},
                        {"RoleSessionName", session_name(aws.session_name)}}};
    if (!aws.external_id.empty()) request.query["ExternalId"] = aws.external_id;
    return call_sts(*origin + "/?" + signed_query(std::move(request), keys, wall_time()), {});
  }

  // The same in every session, because MSK rejects a re-authentication that changes the principal.
  static std::string session_name(const std::string& given) {
    const std::string name = given.empty() ? aws_variable({"AWS_ROLE_SESSION_NAME"}) : given;
    return name.empty() ? "gantry" : name;
  }

  // Only the environment can move the endpoint out of AWS, never a trigger.
  Result<std::string> sts_origin() const {
    std::string url = aws_variable({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
    if (url.empty()) return "https://" + sts_.host;
    if (url.ends_with('/')) url.pop_back();
    if (const auto parsed = http::parse_url(url); !parsed || parsed->target != "/")
      return fail(Errc::unauthenticated, "AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL: expected a URL without a path");
    return url;
  }

  Result<AwsCredentials> call_sts(const std::string& url, http::GetOptions options) const {
    options.body_bytes_max = kAwsBytesMax;
    const auto response = aws_request(url, options, deadline_);
    if (!response) return std::unexpected(response.error());
    const auto element = [&](std::string_view name) { return xml_element(response->body, name); };
    // The error's message is left out, because it can repeat the request with its session token.
    if (response->status != 200)
      return fail(Errc::unauthenticated, "HTTP status {} {:.64}", response->status, element("Code"));
    return temporary_credentials({element("AccessKeyId"), element("SecretAccessKey"), element("SessionToken")},
                                 element("Expiration"));
  }

  StsEndpoint sts_;
  Clock::time_point deadline_;
};

}  // namespace

Result<IssuedToken> issue_msk_token(const ConnectionSettings& settings, Clock::time_point deadline) {
  std::string region = settings.aws.region;
  if (region.empty() && !settings.bootstrap_servers.empty())
    region = region_of_broker(settings.bootstrap_servers.front());
  if (region.empty()) region = aws_variable({"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (!is_aws_region(region))
    return fail(Errc::unauthenticated, "no valid AWS region: set awsRegion, --aws-region or AWS_REGION");
  const EndpointVariant variant{.fips = lowered(aws_variable({"AWS_USE_FIPS_ENDPOINT"})) == "true",
                                .dual_stack = lowered(aws_variable({"AWS_USE_DUALSTACK_ENDPOINT"})) == "true"};
  const std::string& sts_region = settings.aws.sts_region.empty() ? region : settings.aws.sts_region;
  const auto credentials = CredentialChain(sts_endpoint(sts_region, variant), deadline).resolve(settings.aws);
  if (!credentials) return std::unexpected(credentials.error());
  const sys_seconds now = wall_time();
  if (credentials->expires_at <= now)
    return fail(Errc::unauthenticated, "the credentials have expired; check this machine's clock");
  return IssuedToken{msk_token(region, credentials->keys, now),
                     std::min(kAwsSignatureLifetime, credentials->expires_at - now)};
}

}  // namespace gantry::kafka
