#include "source_rocketmq/rocketmq_trigger.h"

#include <algorithm>
#include <array>

#include "base/split.h"
#include "base/trim.h"
#include "kube/scalar.h"
#include "net/address_list.h"
#include "rocketmq/client_endpoint.h"
#include "triggers/option_reader.h"

namespace gantry::source_rocketmq {
namespace {

using Metadata = RocketmqTriggerMetadata;
using triggers::OptionReader;

// Metadata comes from whoever may write a ScaledObject: one must not keep the scaler from serving the others.
constexpr std::size_t kTopicsMax = 64;
constexpr std::size_t kExpectedBrokersMax = 256;
constexpr std::size_t kNameServersMax = 16;    // they are asked in turn, each until its time is over
constexpr std::size_t kValueBytesMax = 4'096;  // of one option

// Names that a RocketMQ server takes: Validators and TopicValidator of the Java client.
bool is_rocketmq_name(std::string_view name, std::size_t size_max) {
  return !name.empty() && name.size() <= size_max && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '%' || c == '|';
  });
}

bool is_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  std::string_view host = text.substr(0, colon);
  auto port = kube::parse_integer(text.substr(colon + 1));
  if (!port || *port < 1 || *port > 65535) return false;
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  return std::ranges::all_of(host, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
           c == '_' || (bracketed && (c == ':' || c == '%'));
  });
}

// Unlike the other options, these would change what is read if a blank value counted as none.
constexpr std::array kNotBlank = {"namespace", "namespaceV2", "sqlFilter", "expectedBrokers", "credentials", "tls"};

class Parser {
 public:
  explicit Parser(const triggers::TriggerDefinition& definition)
      : definition_(definition), reader_(definition, kValueBytesMax) {}

  triggers::Parsed<Metadata> run() {
    read_names();
    read_filter("tagFilter", lag::MessageFilter::Type::tag);
    read_filter("sqlFilter", lag::MessageFilter::Type::sql);
    read_sizing();
    read_access();
    check();
    if (auto problems = reader_.finish(); !problems.empty()) return std::unexpected(std::move(problems));
    return std::move(out_);
  }

 private:
  bool is_written(const std::string& name) const {
    return definition_.metadata.contains(name) || definition_.metadata.contains(name + "FromEnv");
  }
  // `gantry up` takes the cluster and its keys from its own flags, so their variables need not exist.
  bool is_given(const std::string& name) const {
    return is_written(name) || definition_.unresolved.contains(name + "FromEnv");
  }

  // Reports a list with an invalid item, or with too many.
  std::vector<std::string> checked(const char* name, std::vector<std::string> items, const auto& is_valid,
                                   std::string_view form, std::size_t count_max, std::string_view noun) {
    if (items.empty() || !std::ranges::all_of(items, is_valid)) {
      reader_.expected(name, form);
    } else if (items.size() > count_max) {
      reader_.expected(name, fmt::format("at most {} {}", count_max, noun));
    }
    return items;
  }

  void read_names() {
    if (!definition_.unresolved.contains("nameServersFromEnv")) reader_.require("nameServers");
    if (const auto text = reader_.text("nameServers")) {
      out_.name_servers = checked("nameServers", net::split_address_list(rocketmq::without_scheme(*text)), is_address,
                                  "addresses host:port, separated by ';'", kNameServersMax, "addresses");
    }
    reader_.require("consumerGroup");
    out_.consumer_group = reader_.text("consumerGroup").value_or("");
    if (!out_.consumer_group.empty() && !is_rocketmq_name(out_.consumer_group, 255)) {
      reader_.expected("consumerGroup",
                       "a consumer group name (letters, digits, '-', '_', '%' and '|', at most 255 characters)");
    }
    const auto is_topic = [](const std::string& name) { return is_rocketmq_name(name, 127); };
    const auto topic = reader_.text("topic"), topics = reader_.text("topics");
    if (!topic && !topics) reader_.problem("topic", "expected topic or topics, got neither");
    if (topic && topics) reader_.problem("topics", "expected either topic or topics, got both");
    if (topic) {
      out_.topics = checked("topic", {*topic}, is_topic,
                            "a topic name (letters, digits, '-', '_', '%' and '|', at most 127 characters)", 1, "");
    }
    if (topics) {
      constexpr std::string_view kForm =
          "topic names (letters, digits, '-', '_', '%' and '|', at most 127 characters), separated by ','";
      for (std::string& name : checked("topics", split_items(*topics, ","), is_topic, kForm, kTopicsMax, "topics")) {
        if (std::ranges::count(out_.topics, name) == 0) out_.topics.push_back(std::move(name));
      }
    }
    out_.rocketmq_namespace =
        reader_.text("namespace")
            .value_or(out_.name_servers.empty() ? "" : rocketmq::instance_of(out_.name_servers[0]));
    out_.namespace_v2 = reader_.text("namespaceV2").value_or("");
    if (const auto text = reader_.text("expectedBrokers")) {
      const auto is_broker = [](const std::string& name) {
        return !name.empty() && name.find_first_of(":; \n") == std::string::npos;
      };
      const auto names = checked("expectedBrokers", split_items(*text, ","), is_broker,
                                 "broker names such as broker-a, separated by ','", kExpectedBrokersMax, "brokers");
      out_.expected_brokers.insert(names.begin(), names.end());
    }
  }

  void read_filter(const char* name, lag::MessageFilter::Type type) {
    auto text = reader_.text(name);
    if (!text && type == lag::MessageFilter::Type::tag && is_written(name)) text = "*";  // As in RocketMQ's clients.
    if (!text) return;
    auto filter = lag::parse_filter(type, *text);
    if (!filter) return reader_.expected(name, filter.error().message);
    out_.filter = std::move(*filter);
  }

  void read_sizing() {
    out_.lag_threshold = reader_.integer("lagThreshold", 1).value_or(out_.lag_threshold);
    out_.activation_lag_threshold = reader_.integer("activationLagThreshold", 0).value_or(0);
    out_.lag_seconds_threshold = reader_.integer("lagSecondsThreshold", 1);
    if (reader_.choice("mode", {"auto", "classic", "pop"}) == "pop") out_.mode = ConsumeMode::pop;
    if (reader_.choice("offsetResetPolicy", {"earliest", "latest"}) == "latest")
      out_.offset_reset_policy = OffsetResetPolicy::latest;
    const auto read_flag = [&](const char* name, bool& flag) { flag = reader_.boolean(name).value_or(flag); };
    read_flag("includeRetry", out_.include_retry);
    read_flag("includeInFlight", out_.include_in_flight);
    read_flag("includeDelayed", out_.include_delayed);
    read_flag("consumerReports", out_.consumer_reports);
    read_flag("dailyVisit", out_.daily_visit);
    read_flag("allowIdleConsumers", out_.allow_idle_consumers);
    read_flag("limitToQueuesWithLag", out_.limit_to_queues_with_lag);
    read_flag("excludePersistentLag", out_.exclude_persistent_lag);
    read_flag("scaleToZeroOnInvalidOffset", out_.scale_to_zero_on_invalid_offset);
    read_flag("ensureEvenDistributionOfQueues", out_.ensure_even_distribution_of_queues);
  }

  void read_access() {
    out_.tls = reader_.choice("tls", {"enable", "disable"}) == "enable";
    out_.acl = reader_.choice("authMode", {"acl", "none"}) == "acl";
    out_.credentials = reader_.text("credentials").value_or("");
    for (const auto& [name, key] :
         {std::pair("accessKey", &out_.access_key), std::pair("secretKey", &out_.secret_key)}) {
      *key = reader_.binary_secret(name).value_or("");
      if (key->empty() && definition_.metadata.contains(fmt::format("{}FromEnv", name)))
        reader_.expected(name, "a value that is not empty");
    }
  }

  void check() {
    for (const std::string name : kNotBlank) {
      if (is_written(name) && reader_.is_blank(name)) reader_.expected(name, "a value that is not empty");
    }
    for (const auto& [key, value] : definition_.metadata) {
      if (definition_.metadata.contains(key + "FromEnv"))
        reader_.problem(key + "FromEnv", fmt::format("expected either {0} or {0}FromEnv, got both", key));
    }
    if (is_written("tagFilter") && is_written("sqlFilter"))
      reader_.problem("sqlFilter", "expected either tagFilter or sqlFilter, got both");
    if (out_.allow_idle_consumers && out_.limit_to_queues_with_lag)
      reader_.problem("limitToQueuesWithLag", "expected it without allowIdleConsumers, got both");
    if (out_.ensure_even_distribution_of_queues && out_.topics.size() > 1) {
      reader_.problem("ensureEvenDistributionOfQueues",
                      fmt::format("expected it with one topic, got {}", out_.topics.size()));
    }
    if (out_.mode == ConsumeMode::pop && (out_.ensure_even_distribution_of_queues || out_.limit_to_queues_with_lag)) {
      reader_.problem(
          out_.ensure_even_distribution_of_queues ? "ensureEvenDistributionOfQueues" : "limitToQueuesWithLag",
          "expected mode classic or auto with it, because consumers that pop share every queue, got pop");
    }
    const bool has_access_key = is_given("accessKey"), has_secret_key = is_given("secretKey");
    if (is_written("credentials") && (has_access_key || has_secret_key))
      reader_.problem("credentials", "expected either credentials, or accessKeyFromEnv and secretKeyFromEnv, got both");
    if (has_access_key != has_secret_key) {
      reader_.problem(has_access_key ? "secretKeyFromEnv" : "accessKeyFromEnv",
                      "expected a value beside the other one, got nothing; KEDA leaves out what it cannot resolve");
    }
    if (out_.acl && out_.credentials.empty() && !(has_access_key && has_secret_key))
      reader_.problem("authMode",
                      "expected credentials, or accessKeyFromEnv and secretKeyFromEnv, with acl, got neither");
  }

  const triggers::TriggerDefinition& definition_;
  OptionReader reader_;
  Metadata out_;
};

}  // namespace

triggers::Parsed<RocketmqTriggerMetadata> parse_rocketmq_trigger(const triggers::TriggerDefinition& definition) {
  // A TriggerAuthentication of an external trigger is for KEDA's connection to the scaler.
  if (definition.authentication.empty()) return Parser(definition).run();
  return parse_rocketmq_trigger({.metadata = definition.metadata, .unresolved = definition.unresolved});
}

}  // namespace gantry::source_rocketmq
