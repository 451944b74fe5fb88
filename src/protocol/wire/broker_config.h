// A broker's settings, as the body of its response to GET_BROKER_CONFIG lists them.
#pragma once

#include <optional>
#include <string_view>

namespace gantry::wire {

// A broker lists some 600 settings, each as a line NAME=VALUE without escapes. Parsing them all would be most of the work
// of a failover, so each is searched for. The body must outlive this view.
class BrokerConfig {
 public:
  explicit BrokerConfig(std::string_view body) : body_(body) {}

  std::optional<std::string_view> find(std::string_view name) const;
  std::string_view value(std::string_view name) const { return find(name).value_or(""); }

  // A broker that does not list a setting has none of these properties.
  bool is_apache() const { return find("brokerPermission").has_value(); }
  bool uses_controller() const { return is_true("enableControllerMode"); }
  bool has_replicas() const;  // Also those that are down at the moment.
  bool lacks_light_queues() const { return is_false("enableLmq") || is_false("enableMultiDispatch"); }
  bool lacks_timer_wheel() const { return is_false("timerWheelEnable"); }
  bool has_rocksdb_timers() const { return is_true("timerRocksDBEnable"); }
  bool has_rocksdb_pop() const { return is_true("popConsumerKVServiceEnable"); }
  bool has_retry_topics_v2() const { return is_true("enableRetryTopicV2"); }
  bool resets_offsets() const { return is_true("useServerSideResetOffset"); }

  // Rule: org.apache.rocketmq.auth.config.AuthConfig.
  bool stores_users() const { return !value("authenticationMetadataProvider").empty(); }
  bool stores_policies() const { return !value("authorizationMetadataProvider").empty(); }
  bool authenticates() const { return is_true("authenticationEnabled"); }
  bool authorizes() const { return is_true("authorizationEnabled"); }

 private:
  bool is_true(std::string_view name) const;
  bool is_false(std::string_view name) const;

  std::string_view body_;
};

}  // namespace gantry::wire
