#include "kafka/client/cluster_connection.h"

#include <algorithm>

#include "kafka/client/admin_responses.h"
#include "kafka/client/connect_turn.h"
#include "kafka/client/handle.h"

namespace gantry::kafka {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::seconds kReconnectDelay{1};
// "All brokers down" is not final at once: a host name may have further addresses to try.
constexpr std::chrono::seconds kConnectAtLeast{1};
constexpr milliseconds kTryNextServerAfter{50};
constexpr milliseconds kUsualResponseTimeMin{100};
constexpr int kRoundTripsPerConnection = 10;  // TCP, TLS, ApiVersions, SASL and the request itself
constexpr int kUnverifiedResponsesMax = 20;

bool has_lost_a_broker(const ClusterMetadata& before, const ClusterMetadata& now) {
  return std::ranges::any_of(before.brokers, [&](const auto& broker) { return !now.brokers.contains(broker.first); });
}

}  // namespace

ClusterConnection::ClusterConnection(ClientContext& context, std::shared_ptr<KnownBrokers> known)
    : context_(context), known_(std::move(known)) {}

ClusterConnection::~ClusterConnection() { disconnect(); }

void ClusterConnection::disconnect() { closer_.close(std::move(link_.handle)); }

milliseconds ClusterConnection::usual_response_time() const {
  const auto measured =
      std::chrono::ceil<milliseconds>(kRoundTripsPerConnection * round_trip_.value_or(milliseconds{}));
  return std::min(std::max(measured, kUsualResponseTimeMin), context_.timeouts.request);
}

Result<void> ClusterConnection::connect() {
  if (context_.cancelled) return fail(Errc::cancelled, "shutting down");
  if (link_.handle) {
    link_.handle->poll_errors();
    const bool reusable = !replace_handle_ && !link_.handle->all_brokers_down();
    if (reusable && link_.handle->refresh_token()) return {};
    closer_.close(std::move(link_.handle));
  }
  if (Clock::now() < connect_again_at_) return std::unexpected(connect_error_);
  const bool first = known_->last() == nullptr;
  auto link = open_cluster();
  if (!link) {
    connect_error_ = link.error();
    connect_again_at_ = Clock::now() + kReconnectDelay;
    return std::unexpected(connect_error_);
  }
  use(std::move(*link));
  if (first) verify_with_another_broker();
  return {};
}

void ClusterConnection::maintain_login() {
  if (link_.handle && !link_.handle->can_log_in()) closer_.close(std::move(link_.handle));
}

Result<ClusterConnection::Link> ClusterConnection::open_cluster() {
  // Credentials that are new or were rejected take no turn, so that a wrong password delays nobody.
  const bool has_failed = connect_again_at_ - kReconnectDelay > connected_at_;
  std::optional<ConnectTurn> turn;
  if (has_failed ? connect_error_.code == Errc::timeout : known_->last() != nullptr) turn.emplace(context_);
  if (turn && !turn->has_come()) {
    if (has_failed) return std::unexpected(connect_error_);
    return fail(Errc::timeout, "no response from Kafka at {}: other users are still trying to connect",
                fmt::join(context_.settings.bootstrap_servers, ","));
  }
  const auto started = Clock::now();
  const std::string bootstrap = fmt::to_string(fmt::join(context_.settings.bootstrap_servers, ","));
  if (const auto known = known_->last(); known && known->addresses() != bootstrap) {
    auto link = open(known->addresses(), started + context_.timeouts.connect / 2);
    // The address of a removed broker may have been given to another cluster.
    if (link && link->metadata->cluster_id == known->cluster_id) return link;
    if (link) closer_.close(std::move(link->handle));
  }
  return open(bootstrap, started + context_.timeouts.connect);
}

Result<ClusterConnection::Link> ClusterConnection::open(const std::string& servers, Clock::time_point deadline) {
  auto handle = Handle::open(context_, {{"bootstrap.servers", servers}, {"isolation.level", "read_uncommitted"}});
  if (!handle) return std::unexpected(handle.error());
  Link link{std::move(*handle), nullptr};
  const auto before_token = Clock::now();
  Result<void> outcome = link.handle->refresh_token();
  const auto started = Clock::now();
  deadline += started - before_token;
  while (outcome) {
    int code = fetch_metadata(link, kTryNextServerAfter);
    if (code == RD_KAFKA_RESP_ERR__TIMED_OUT) {  // connected, but slow
      const auto remaining = std::chrono::ceil<milliseconds>(deadline - Clock::now());
      code = fetch_metadata(link, std::min(std::max(remaining, kTryNextServerAfter), context_.timeouts.request));
    }
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
      link.handle->forget_errors();
      return link;
    }
    link.handle->poll_errors();
    const auto now = Clock::now();
    const bool refused = link.handle->rejected() || link.handle->all_brokers_down();
    if ((refused && now - started >= kConnectAtLeast) || now >= deadline || context_.cancelled)
      outcome = std::unexpected(link.handle->error_of(static_cast<rd_kafka_resp_err_t>(code)));
  }
  closer_.close(std::move(link.handle));
  return std::unexpected(outcome.error());
}

int ClusterConnection::fetch_metadata(Link& link, milliseconds timeout) {
  const rd_kafka_metadata_t* raw = nullptr;
  const auto started = Clock::now();
  const auto code =
      rd_kafka_metadata(link.handle->client(), /*all_topics=*/1, nullptr, &raw, static_cast<int>(timeout.count()));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return code;
  const auto elapsed = Clock::now() - started;
  round_trip_ = std::min(elapsed, 2 * round_trip_.value_or(elapsed));
  const Owned<const rd_kafka_metadata_t, rd_kafka_metadata_destroy> response(raw);
  link.metadata = std::make_shared<ClusterMetadata>(to_cluster_metadata(*link.handle, *response));
  return code;
}

void ClusterConnection::use(Link link) {
  closer_.close(std::move(link_.handle));
  link_ = std::move(link);
  replace_handle_ = false;
  connected_at_ = Clock::now();
  metadata_changed();
}

void ClusterConnection::metadata_changed() {
  std::int64_t partitions = 0;
  for (const auto& topic : link_.metadata->topics) partitions += std::ssize(topic.second);
  metadata_expires_at_ = Clock::now() + milliseconds(std::clamp<std::int64_t>(partitions, 1'000, 30'000));
  known_->update(link_.metadata);
}

// A broker that is cut off from the controller keeps serving its old metadata and offsets. The others stop listing it.
void ClusterConnection::verify_with_another_broker() {
  unverified_responses_ = 0;
  const std::string others = metadata().addresses(/*except=*/metadata().reported_by);
  if (others.empty()) return;
  auto other = open(others, Clock::now() + usual_response_time());
  if (!other) return;
  if (other->metadata->cluster_id == metadata().cluster_id && has_lost_a_broker(metadata(), *other->metadata))
    return use(std::move(*other));
  closer_.close(std::move(other->handle));
}

Result<std::shared_ptr<const ClusterMetadata>> ClusterConnection::fresh_metadata(milliseconds timeout) {
  if (auto connected = connect(); !connected) return std::unexpected(connected.error());
  if (Clock::now() < metadata_expires_at_) return link_.metadata;
  const std::shared_ptr<const ClusterMetadata> before = link_.metadata;
  if (fetch_metadata(link_, timeout) == RD_KAFKA_RESP_ERR_NO_ERROR) {
    metadata_changed();
    replace_handle_ = has_lost_a_broker(*before, metadata());
    unverified_responses_ = metadata().reported_by == before->reported_by ? unverified_responses_ + 1 : 0;
    if (unverified_responses_ >= kUnverifiedResponsesMax) verify_with_another_broker();
  } else {
    replace_handle_ = true;
  }
  if (auto connected = connect(); !connected) return std::unexpected(connected.error());
  return link_.metadata;
}

}  // namespace gantry::kafka
