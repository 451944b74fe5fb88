#include "kafka/client/handle.h"

#include <fmt/ranges.h>
#include <openssl/x509_vfy.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <cstring>

#include "base/redaction.h"
#include "kafka/security/kerberos.h"
#include "kafka/security/shared_trust.h"
#include "kafka/security/tls_material.h"
#include "net/destinations.h"
#include "net/endpoint.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kPartitionsPerRequest = 125;

void log_at_debug(const rd_kafka_t* /*client*/, int /*level*/, const char* facility, const char* text) {
  // A broker's reason can quote the credentials. Handle::on_error reports it without them.
  const std::string_view line(text);
  spdlog::debug("librdkafka {}: {}", facility, line.substr(0, line.find("authentication error")));
}

// `broker` is "host:port". The socket does not block. Returns 0 or an errno.
int connect_if_allowed(int socket, const sockaddr* address, int size, const char* broker, void* /*self*/) {
  boost::asio::ip::tcp::endpoint resolved;
  std::memcpy(resolved.data(), address, std::min<std::size_t>(size, resolved.capacity()));
  const std::string host = net::parse_endpoint(broker).value_or(net::Endpoint()).host;
  if (!net::check_destination(host, resolved.address())) return EACCES;
  return ::connect(socket, address, static_cast<socklen_t>(size)) == 0 || errno == EINPROGRESS ? 0 : errno;
}

// Drops "(after 3ms in state CONNECT)", which would make every repetition of an error look like a new one.
std::string without_timing(std::string_view reason) { return std::string(reason.substr(0, reason.rfind(" (after "))); }

Result<TrustedBundles> add_tls_properties(const ConnectionSettings& settings, Properties& properties) {
  if (!settings.tls) return {};
  const auto material = tls_material(settings);
  if (!material) return std::unexpected(material.error());
  if (!material->key_pem.empty()) {
    properties["ssl.key.pem"] = material->key_pem;
    properties["ssl.certificate.pem"] = material->certificate_pem;
  }
  return select_trust(settings, material->ca_pem, properties);
}

}  // namespace

std::string library_version() { return rd_kafka_version_str(); }

std::vector<std::span<const TopicPartition>> split_into_requests(std::span<const TopicPartition> partitions) {
  std::vector<std::span<const TopicPartition>> requests;
  for (std::size_t first = 0; first < partitions.size(); first += kPartitionsPerRequest)
    requests.push_back(partitions.subspan(first, std::min(kPartitionsPerRequest, partitions.size() - first)));
  return requests;
}

PartitionList to_partition_list(std::span<const TopicPartition> partitions, std::int64_t offset) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
  for (const TopicPartition& partition : partitions)
    rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), partition.id)->offset = offset;
  return list;
}

Result<std::unique_ptr<Handle>> Handle::open(ClientContext& context, Properties properties) {
  properties.merge(connection_properties(context.settings));
  const auto trusted = add_tls_properties(context.settings, properties);
  if (!trusted) return std::unexpected(trusted.error());
  if (context.settings.sasl == Sasl::gssapi) {
    if (auto ready = use_kerberos_identity(context.settings); !ready) return std::unexpected(ready.error());
  }
  properties.insert({{"client.id", "gantry"},
                     {"allow.auto.create.topics", "false"},
                     {"enable.auto.commit", "false"},
                     {"enable.auto.offset.store", "false"},
                     {"enable.metrics.push", "false"},
                     {"socket.nagle.disable", "true"},
                     {"socket.keepalive.enable", "true"},
                     {"reconnect.backoff.ms", "20"},
                     {"reconnect.backoff.max.ms", "1000"}});
  std::unique_ptr<Handle> handle(new Handle(context));
  Owned<rd_kafka_conf_t, rd_kafka_conf_destroy> config(rd_kafka_conf_new());
  std::array<char, 512> reason{};
  for (const auto& [name, value] : properties) {
    if (rd_kafka_conf_set(config.get(), name.c_str(), value.c_str(), reason.data(), reason.size()) != RD_KAFKA_CONF_OK)
      return fail(Errc::invalid_argument, "librdkafka {} rejects {}: {}", library_version(), name, reason.data());
  }
  rd_kafka_conf_set_opaque(config.get(), handle.get());
  rd_kafka_conf_set_error_cb(config.get(), on_error);
  rd_kafka_conf_set_connect_cb(config.get(), connect_if_allowed);
  if (context.settings.verify_server && !handle->server_name_.empty())
    rd_kafka_conf_set_ssl_cert_verify_cb(config.get(), on_certificate);
  rd_kafka_conf_set_log_cb(config.get(), log_at_debug);
  with_trust(*trusted, [&] {
    handle->client_.reset(rd_kafka_new(RD_KAFKA_CONSUMER, config.get(), reason.data(), reason.size()));
  });
  if (!handle->client_) return fail(Errc::invalid_argument, "cannot create a Kafka client: {}", reason.data());
  (void)config.release();  // the client owns it now
  handle->queue_.reset(rd_kafka_queue_new(handle->client()));
  return handle;
}

Result<void> Handle::refresh_token() {
  if (!context_.settings.uses_token()) return {};
  const auto token = context_.tokens.current(context_.settings, context_.timeouts.connect);
  if (!token) return std::unexpected(token.error());
  if (*token == token_) return {};
  std::vector<const char*> extensions;
  for (const auto& [name, value] : context_.settings.oauth_extensions)
    extensions.insert(extensions.end(), {name.c_str(), value.c_str()});
  // TokenProvider renews tokens and the broker checks their expiry, so librdkafka is given a distant one.
  const auto expiry = std::chrono::system_clock::now().time_since_epoch() + std::chrono::years(10);
  std::array<char, 512> reason{};
  const auto code =
      rd_kafka_oauthbearer_set_token(client(), token->c_str(), expiry / std::chrono::milliseconds(1), "gantry",
                                     extensions.data(), extensions.size(), reason.data(), reason.size());
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::unauthenticated, "the OAuth token or an extension contains characters that SASL does not allow");
  token_ = *token;
  return {};
}

bool Handle::can_log_in() {
  poll_errors();
  const Result<void> outcome = rejection_ ? fail(Errc::unauthenticated, "{}", *rejection_) : refresh_token();
  if (!outcome && std::exchange(context_.logged_login_error, outcome.error().message) != outcome.error().message)
    spdlog::warn("closing a Kafka connection: {}", outcome.error().message);
  return outcome.has_value();
}

// Called on librdkafka's threads for each certificate of the chain, with OpenSSL's verdict in `x509_error`.
int Handle::on_certificate(rd_kafka_t* /*client*/, const char* /*broker*/, std::int32_t /*broker_id*/, int* x509_error,
                           int depth, const char* der, std::size_t size, char* /*reason*/, std::size_t /*reason_size*/,
                           void* self) {
  if (*x509_error == X509_V_OK && depth == 0 &&
      !certificate_names({der, size}, static_cast<Handle*>(self)->server_name_))
    *x509_error = X509_V_ERR_HOSTNAME_MISMATCH;
  return *x509_error == X509_V_OK ? 1 : 0;
}

void Handle::poll_errors() { rd_kafka_poll(client(), 0); }

void Handle::forget_errors() {
  poll_errors();
  rejection_.reset();
  network_error_.clear();
  all_brokers_down_ = false;
}

void Handle::on_error(rd_kafka_t* /*client*/, int code, const char* reason, void* self) {
  Handle& handle = *static_cast<Handle*>(self);
  if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
    handle.all_brokers_down_ = true;
  } else if (code == RD_KAFKA_RESP_ERR__SSL) {
    handle.rejection_ = "TLS failed: " + without_timing(reason);
  } else if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION) {
    const std::map<std::string, std::string> secrets = {{"password", handle.context_.settings.password},
                                                        {"token", handle.token_}};
    handle.rejection_ = "authentication failed: " + redact(without_timing(reason), secrets);
    const Sasl sasl = handle.context_.settings.sasl;
    if (sasl == Sasl::gssapi && handle.rejection_->contains("No worthy mechs")) *handle.rejection_ = kNoGssapiPlugin;
  } else {
    handle.network_error_ = without_timing(reason);
  }
}

Error Handle::error_of(rd_kafka_resp_err_t code) const {
  switch (code) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      return {Errc::permission_denied, "not authorized for the topic: offsets need Describe, record ages need Read"};
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
      return {Errc::permission_denied, "not authorized for the group: grant Describe on it"};
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
    case RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE:
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
      if (rejection_) return {Errc::unauthenticated, *rejection_};
      return {Errc::timeout,
              fmt::format("no response from Kafka at {}: {}", fmt::join(context_.settings.bootstrap_servers, ","),
                          network_error_.empty() ? "check the address and the listener's TLS and SASL settings"
                                                 : network_error_)};
    default: return {Errc::unavailable, rd_kafka_err2str(code)};
  }
}

}  // namespace gantry::kafka
