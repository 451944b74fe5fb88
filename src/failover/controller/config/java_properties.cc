#include "controller/config/java_properties.h"

#include <algorithm>
#include <cstdlib>

#include "base/letter_case.h"
#include "base/near_name.h"
#include "base/split.h"
#include "controller/config/peer_list.h"
#include "controller/config/properties.h"

namespace gantry::controller {

namespace {

// Setters of ControllerConfig, JraftConfig, NettyServerConfig and NettyClientConfig that tune the Java process, each by
// its name: a beginning that they share would pass typing errors. Then those of the other form of the file.
constexpr std::string_view kWithoutEffect[] = {"scanNotActiveBrokerInterval",
                                               "scanInactiveMasterInterval",
                                               "controllerThreadPoolNums",
                                               "controllerRequestThreadPoolQueueCapacity",
                                               "mappedFileSize",
                                               "electMasterMaxRetryCount",
                                               "isProcessReadEvent",
                                               "processReadEvent",
                                               "rocketmqHome",
                                               "configStorePath",
                                               "metricsExporterType",
                                               "metricsGrpcExporterTarget",
                                               "metricsGrpcExporterHeader",
                                               "metricGrpcExporterTimeOutInMills",
                                               "metricGrpcExporterIntervalInMills",
                                               "metricLoggingExporterIntervalInMills",
                                               "metricsPromExporterPort",
                                               "metricsPromExporterHost",
                                               "metricsLabel",
                                               "metricsInDelta",
                                               "jRaftElectionTimeoutMs",
                                               "jRaftScanWaitTimeoutMs",
                                               "jRaftSnapshotIntervalSecs",
                                               "listenPort",
                                               "serverWorkerThreads",
                                               "serverCallbackExecutorThreads",
                                               "serverSelectorThreads",
                                               "serverOnewaySemaphoreValue",
                                               "serverAsyncSemaphoreValue",
                                               "serverChannelMaxIdleTimeSeconds",
                                               "serverSocketSndBufSize",
                                               "serverSocketRcvBufSize",
                                               "serverSocketBacklog",
                                               "serverNettyWorkerGroupEnable",
                                               "serverPooledByteBufAllocatorEnable",
                                               "writeBufferHighWaterMark",
                                               "writeBufferLowWaterMark",
                                               "enableShutdownGracefully",
                                               "shutdownWaitTimeSeconds",
                                               "useEpollNativeSelector",
                                               "clientWorkerThreads",
                                               "clientCallbackExecutorThreads",
                                               "clientOnewaySemaphoreValue",
                                               "clientAsyncSemaphoreValue",
                                               "clientChannelMaxIdleTimeSeconds",
                                               "clientSocketSndBufSize",
                                               "clientSocketRcvBufSize",
                                               "clientPooledByteBufAllocatorEnable",
                                               "clientCloseSocketIfTimeout",
                                               "connectTimeoutMillis",
                                               "channelNotActiveInterval",
                                               "scanAvailableNameSrv",
                                               "circuitBreakerEnable",
                                               "circuitBreakerRecoverSecond",
                                               "circuitBreakerDegradeRuleCount",
                                               "circuitBreakerDegradeRuleSecond",
                                               "useTLS",
                                               "socksProxyConfig",
                                               "disableCallbackExecutor",
                                               "disableNettyWorkerGroup",
                                               "maxReconnectIntervalTimeSeconds",
                                               "enableReconnectForGoAway",
                                               "enableTransparentRetry",
                                               "controllerDLegerGroup",
                                               "controllerDLegerPeers",
                                               "controllerDLegerSelfId",
                                               "jRaftGroupId",
                                               "jRaftServerId",
                                               "jRaftInitConf",
                                               "jRaftControllerRPCAddr"};

// The properties, and what was taken of them.
class Taker {
 public:
  Taker(std::string_view text, std::string_view file) : all_(parse_numbered_properties(text)), file_(file) {}

  std::string take(std::string_view name, std::string_view otherwise = {}) {
    auto node = all_.find(name);
    if (node == all_.end()) return std::string(otherwise);
    std::string value = std::move(node->second.value);
    lines_.insert_or_assign(std::string(name), node->second.line);
    all_.erase(node);
    while (value.ends_with(' ') || value.ends_with('\t')) value.pop_back();
    return value;
  }
  Result<bool> take_bool(std::string_view name, bool otherwise) {
    const std::string value = take(name, otherwise ? "true" : "false");
    if (const auto parsed = parse_boolean(value)) return *parsed;
    return fail(Errc::invalid_argument, "{}: {}: expected true or false, got {}", place(name), name, value);
  }
  std::unexpected<Error> wrong(std::string_view name, std::string_view expected, std::string_view got) const {
    return fail(Errc::invalid_argument, "{}: {}: expected {}, got \"{}\"", place(name), name, expected, got);
  }
  // "controller.properties:3" of one that was taken; the file alone of one that is not there.
  std::string place(std::string_view name) const {
    const auto line = lines_.find(name);
    return line == lines_.end() ? std::string(file_) : fmt::format("{}:{}", file_, line->second);
  }
  const NumberedProperties& rest() const { return all_; }

 private:
  NumberedProperties all_;
  std::map<std::string, std::size_t, std::less<>> lines_;  // of those that were taken
  std::string_view file_;
};

Result<void> read_dledger(Taker& properties, Config& config) {
  config.group = properties.take("controllerDLegerGroup", "gantry-controller");
  const std::string peers = properties.take("controllerDLegerPeers");
  config.self = properties.take("controllerDLegerSelfId");
  auto parsed = parse_peers(peers);
  if (!parsed) {
    return fail(Errc::invalid_argument, "{}: controllerDLegerPeers: {}", properties.place("controllerDLegerPeers"),
                parsed.error().message);
  }
  config.peers = std::move(*parsed);
  if (config.peers.empty())
    return properties.wrong("controllerDLegerPeers", "the controllers, as n0-host:port;n1-host:port", peers);
  if (!config.own())
    return properties.wrong("controllerDLegerSelfId", "the id of one of controllerDLegerPeers", config.self);
  return {};
}

Result<void> read_jraft(Taker& properties, Config& config) {
  config.group = properties.take("jRaftGroupId", "jRaft-Controller");
  const std::string raft = properties.take("jRaftInitConf");
  const std::string clients = properties.take("jRaftControllerRPCAddr");
  const std::string own = properties.take("jRaftServerId");
  const auto names = split_non_empty(raft, ",");
  const auto addresses = split_non_empty(clients, ",");
  if (names.empty()) return properties.wrong("jRaftInitConf", "the controllers, as host:port,host:port", raft);
  if (names.size() != addresses.size())
    return properties.wrong("jRaftControllerRPCAddr", fmt::format("{} addresses, as jRaftInitConf has", names.size()),
                            clients);
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto endpoint = net::parse_endpoint(addresses[i]);
    if (!endpoint) return properties.wrong("jRaftControllerRPCAddr", "host:port,host:port", addresses[i]);
    config.peers.push_back({std::string(names[i]), *endpoint});
  }
  config.self = own;
  if (!config.own()) return properties.wrong("jRaftServerId", "one of jRaftInitConf", own);
  return {};
}

// Java selects JRaft only for the exact spelling "jRaft" and runs DLedger otherwise.
Result<bool> selects_jraft(const std::string& type, const Taker& properties, std::vector<std::string>& warnings) {
  if (lowered(type) == "dledger") return false;
  if (lowered(type) != "jraft") return properties.wrong("controllerType", "DLedger or jRaft", type);
  if (type == "jRaft" || !properties.rest().contains("controllerDLegerPeers")) return true;
  warnings.push_back(fmt::format(
      "{}: controllerType={} selects the DLedger settings, as it does in Java; write jRaft for the JRaft settings",
      properties.place("controllerType"), type));
  return false;
}

void warn_of_embedded_mode(Taker& properties, std::vector<std::string>& warnings) {
  if (parse_boolean(properties.take("enableControllerInNamesrv")) != true) return;
  warnings.push_back(fmt::format(
      "{}: enableControllerInNamesrv: Gantry starts no name server. Keep the Java name server running, and restart it "
      "without this key so that it releases the controller's port; see docs/failover/controller-migration.md",
      properties.place("enableControllerInNamesrv")));
}

constexpr std::string_view kTaken[] = {"controllerType",           "controllerStorePath", "enableElectUncleanMaster",
                                       "notifyBrokerRoleChanged",  "configBlackList",     "bindAddress",
                                       "enableControllerInNamesrv", "automaticRemedies"};

// Where there is something of ours in its place.
std::string advice_on(std::string_view name, std::string_view value) {
  if (name == "metricsPromExporterPort")
    return fmt::format("metrics for Prometheus are served, at /metrics, by the option --http :{}", value);
  if (name.starts_with("metrics")) return "metrics for Prometheus are served, at /metrics, by the option --http";
  return {};
}

// A fifth of the letters may be wrong: "controllerAddr", of brokers, is not meant for "controllerType".
std::string meant_by(std::string_view name) {
  std::vector<std::string_view> known(std::begin(kWithoutEffect), std::end(kWithoutEffect));
  known.insert(known.end(), std::begin(kTaken), std::end(kTaken));
  const std::string_view nearest = nearest_name(name, known, std::max<std::size_t>(2, name.size() / 5));
  return nearest.empty() ? std::string() : fmt::format("did you mean {}?", nearest);
}

bool is_known(std::string_view name) { return std::ranges::find(kWithoutEffect, name) != std::end(kWithoutEffect); }
bool is_taken(std::string_view name) { return std::ranges::find(kTaken, name) != std::end(kTaken); }

// Behind an error that may come of it: "; f:3: controllerDLegerPeer is unknown: did you mean controllerDLegerPeers?"
std::string misspelt(const NumberedProperties& rest, std::string_view file) {
  std::string all;
  for (const auto& [name, property] : rest) {
    if (is_known(name) || is_taken(name)) continue;
    if (const std::string advice = meant_by(name); !advice.empty())
      all += fmt::format("; {}:{}: {} is unknown: {}", file, property.line, name, advice);
  }
  return all;
}

}  // namespace

Result<JavaConfig> read_java_properties(std::string_view text, std::string_view file) {
  Taker properties(text, file);
  JavaConfig java;
  Config& config = java.config;
  const std::string type = properties.take("controllerType", "DLedger");
  const auto jraft = selects_jraft(type, properties, java.warnings);
  if (!jraft) return std::unexpected(jraft.error());
  if (auto read = *jraft ? read_jraft(properties, config) : read_dledger(properties, config); !read)
    return fail(read.error().code, "{}{}", read.error().message, misspelt(properties.rest(), file));

  const char* home = std::getenv("HOME");
  const std::string default_directory = fmt::format("{}/{}Controller", home ? home : "/tmp", type);
  const std::string directory = properties.take("controllerStorePath", default_directory);
  config.java_store_path = directory.empty() ? default_directory : directory;
  // beside the Java controller's own files, which stay as they are for the way back
  std::string folder = "gantry-" + config.self;
  std::ranges::replace(folder, ':', '-');
  config.data_directory = directory + "/" + folder;

  config.java_bind_address = properties.take("bindAddress");
  warn_of_embedded_mode(properties, java.warnings);

  auto unclean = properties.take_bool("enableElectUncleanMaster", config.unclean_election);
  if (!unclean) return std::unexpected(unclean.error());
  config.unclean_election = *unclean;
  auto notify = properties.take_bool("notifyBrokerRoleChanged", config.notify_role_changed);
  if (!notify) return std::unexpected(notify.error());
  config.notify_role_changed = *notify;
  auto remedies = properties.take_bool("automaticRemedies", config.automatic_remedies);
  if (!remedies) return std::unexpected(remedies.error());
  config.automatic_remedies = *remedies;
  const std::string black_list = properties.take("configBlackList");
  for (const std::string& name : split_non_empty(black_list, ";")) config.config_black_list.push_back(name);

  for (const auto& [name, property] : properties.rest()) {
    if (is_known(name)) {
      java.without_effect.push_back({name, property.line, advice_on(name, property.value)});
    } else {
      java.unknown.push_back({name, property.line, meant_by(name)});
    }
  }
  return java;
}

}  // namespace gantry::controller
