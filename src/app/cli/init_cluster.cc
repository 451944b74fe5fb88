#include "cli/init_cluster.h"

#include "init/workload.h"
#include "net/address_list.h"
#include "net/endpoint.h"
#include "queueing/topic_names.h"
#include "rocketmq/client_endpoint.h"

namespace gantry::cli {
namespace {

bool names_this_machine(const std::string& address) {
  const auto endpoint = net::parse_endpoint(address);
  if (!endpoint) return false;
  boost::system::error_code is_a_name;
  const auto ip = boost::asio::ip::make_address(endpoint->host, is_a_name);
  return is_a_name ? endpoint->host == "localhost" : ip.is_loopback();
}

// A Service's short name resolves only in its own namespace, which is not the scaler's.
std::string qualified_name_advice(const std::string& addresses, const std::string& workload_namespace) {
  for (const std::string& address : net::split_address_list(addresses)) {
    const auto endpoint = net::parse_endpoint(address);
    if (!endpoint || endpoint->host.find_first_of(".:") != std::string::npos || endpoint->host == "localhost") continue;
    return fmt::format("the scaler runs in another namespace, so give the Service's, as in {}.{}:{}", endpoint->host,
                       workload_namespace.empty() ? "NAMESPACE" : workload_namespace, endpoint->port);
  }
  return {};
}

}  // namespace

InitCluster::~InitCluster() {
  if (rocketmq_) init::close(*rocketmq_);
}

Result<init::ClusterAccess> InitCluster::connect(const std::vector<std::string>& object_namespaces) {
  Result<void> connected;
  for (const std::string& name : object_namespaces) {
    connected = options_.kafka.selected() ? connect_to_kafka(name) : connect_to_rocketmq(name);
    if (connected || rocketmq_ || !scaler_ || options_.credentials.empty()) break;
  }
  if (!connected) return std::unexpected(connected.error());
  live_ = rocketmq_ ? init::rocketmq_cluster(rocketmq_) : init::kafka_cluster(kafka_);
  access_.namespace_v2 = options_.connection.namespace_v2;
  return access_;
}

void InitCluster::warn(std::string text) {
  if (!text.empty() && std::ranges::count(warnings_, text) == 0) warnings_.push_back(std::move(text));
}

Result<void> InitCluster::check_credentials(const std::string& object_namespace) const {
  if (!scaler_ || options_.credentials.empty()) return {};
  ConnectionOptions connection = options_.connection;
  if (rocketmq_) return scaler_->complete(connection, options_.credentials, object_namespace);
  triggers::TriggerDefinition definition = kafka_login_;
  definition.object_namespace = object_namespace;
  const auto settings = scaler_->kafka_connection(definition);
  if (!settings) return std::unexpected(settings.error());
  return {};
}

Result<void> InitCluster::check_trigger(const init::Request& request, const init::Proposal& proposal) {
  triggers::TriggerDefinition definition = init::trigger_definition(proposal.trigger);
  definition.object_namespace = request.namespace_;
  const auto info = sources_.describe(definition);
  if (!info)
    return fail(Errc::invalid_argument, "no trigger can describe this group: {}", triggers::to_string(info.error()));
  if (scaler_ && !request.hpa) warn(scaler_->refusal_of(*info));
  return {};
}

Result<void> InitCluster::check_group(const init::Request& request, const init::GroupFacts& facts) {
  const auto proposal = init::propose(request, facts, {});
  if (!proposal) return std::unexpected(proposal.error());
  return check_trigger(request, *proposal);
}

Result<void> InitCluster::set_addresses(const std::string& used, char separator) {
  const std::string& given = options_.in_cluster_address.empty() ? used : options_.in_cluster_address;
  auto addresses = net::rejoin_address_list(rocketmq::without_scheme(given), separator);
  if (!addresses) return std::unexpected(in_context("--in-cluster-address", addresses.error()));
  access_.addresses = std::move(*addresses);
  if (options_.connection.insecure) warnings_.emplace_back("the scaler verifies certificates, unlike --tls-insecure");
  return {};
}

void InitCluster::set_credentials(bool needed, const char* default_name) {
  access_.credentials = options_.credentials.empty() && needed ? default_name : options_.credentials;
}

Result<void> InitCluster::connect_to_rocketmq(const std::string& object_namespace) {
  if (!std::ranges::all_of(options_.groups, queueing::is_valid_group) ||
      !std::ranges::all_of(options_.topics, queueing::is_valid_topic))
    return fail(Errc::invalid_argument, "--group and --topic: expected letters, digits, '-', '_', '%' and '|'");
  const ConnectionOptions& given = options_.connection;
  ConnectionOptions connection = given;
  if (scaler_) {
    if (auto completed = scaler_->complete(connection, options_.credentials, object_namespace); !completed)
      return completed;
  }
  auto config = cluster_config(connection);
  if (!config) return std::unexpected(config.error());
  set_credentials(config->credentials.has_value(), "rocketmq");
  auto cluster = rocketmq::Cluster::create(io_, std::move(*config));
  if (!cluster) return std::unexpected(cluster.error());
  rocketmq_ = *cluster;
  access_.tls = given.tls;
  access_.private_ca = given.tls && !given.ca_file.empty();
  if (given.tls && !given.certificate_file.empty())
    warnings_.emplace_back("give the scaler its client certificate in the chart value config.rocketmq.tls");
  return set_addresses(given.name_servers, ';');
}

Result<void> InitCluster::connect_to_kafka(const std::string& object_namespace) {
  for (const std::string& group : options_.groups) {
    for (const std::string& topic : options_.topics.empty() ? std::vector<std::string>(1) : options_.topics) {
      if (const auto valid = kafka_query(group, topic); !valid) return std::unexpected(valid.error());
    }
  }
  auto settings = kafka_settings(options_.kafka, options_.connection);
  if (settings && scaler_ && !options_.credentials.empty()) {
    triggers::TriggerDefinition definition{.source = "kafka", .object_namespace = object_namespace};
    definition.metadata = {{"bootstrapServers", fmt::format("{}", fmt::join(settings->bootstrap_servers, ","))},
                           {"consumerGroup", "any"},
                           {"credentials", options_.credentials}};
    if (settings->tls) definition.metadata["tls"] = "enable";
    settings = scaler_->kafka_connection(definition);
    kafka_login_ = std::move(definition);
  }
  if (!settings) return std::unexpected(settings.error());
  kafka_ = std::move(*settings);
  access_.tls = kafka_.tls;
  const bool has_tls_material = !kafka_.ca_pem.empty() || !kafka_.truststore.bytes.empty() ||
                                !kafka_.certificate_pem.empty() || !kafka_.keystore.bytes.empty();
  set_credentials(kafka_.sasl != kafka::Sasl::none || has_tls_material, "kafka");
  if (kafka_.uses_token() && !scaler_)
    warnings_.emplace_back("if the chart restricts egress, add the token service's port to networkPolicy.sourcePorts");
  if (kafka_.sasl == kafka::Sasl::gssapi) warnings_.emplace_back("the container image cannot use Kerberos");
  return set_addresses(fmt::format("{}", fmt::join(kafka_.bootstrap_servers, ",")), ',');
}

std::string InitCluster::closed_ports(std::set<std::string> addresses) const {
  for (std::string& address : net::split_address_list(access_.addresses)) addresses.insert(std::move(address));
  return scaler_ ? InstalledScaler::closed_ports(addresses, !rocketmq_) : std::string();
}

Error InitCluster::with_remedy(Error error) const {
  std::string remedy;
  const bool is_unreachable = error.code == Errc::unavailable || error.code == Errc::timeout;
  const bool is_denied = error.code == Errc::unauthenticated || error.code == Errc::permission_denied;
  if (scaler_ && is_unreachable) {
    remedy = closed_ports(live_->broker_addresses());
    if (remedy.empty()) remedy = qualified_name_advice(access_.addresses, options_.request.namespace_);
  } else if (scaler_ && is_denied && options_.credentials.empty()) {
    remedy = "pass --credentials with a name from the chart value `credentials`";
  } else if (is_unreachable) {
    remedy =
        fmt::format("if only pods can reach the cluster, install the scaler and run this command there: {} init ...",
                    exec_in_scaler(options_.request.scaler_address));
  }
  if (!remedy.empty()) error.message += "; " + remedy;
  return error;
}

void InitCluster::warn_of_unreachable() {
  const std::set<std::string> brokers = live_->broker_addresses();
  if (std::string closed = closed_ports(brokers); !closed.empty()) warnings_.push_back(std::move(closed));
  if (scaler_) return;
  if (std::ranges::any_of(net::split_address_list(access_.addresses), names_this_machine))
    warnings_.push_back(fmt::format("a pod cannot reach {}; set --in-cluster-address", access_.addresses));
  if (const auto local = std::ranges::find_if(brokers, names_this_machine); local != brokers.end())
    warnings_.push_back(fmt::format("a broker advertises {}, which a pod cannot reach", *local));
}

}  // namespace gantry::cli
