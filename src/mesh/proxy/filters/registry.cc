#include "proxy/filters/registry.h"

namespace gantry::proxy {

std::vector<FilterFactory> make_filters(const FilterEnvironment& environment) {
  const Config& config = environment.config;
  std::vector<FilterFactory> filters;
  filters.push_back(offset_query_filter());
  filters.push_back(send_back_failure_filter(environment.scope));
  if (config.checks_remoting()) filters.push_back(authentication_filter(environment));
  if (!config.keep_store_hosts) filters.push_back(send_back_filter(environment.clusters));
  // The filters below see the group names that the brokers use.
  if (!config.consumer_groups.empty()) filters.push_back(group_rename_filter(config));
  if (config.checks_access()) filters.push_back(authorization_filter(environment));
  filters.push_back(lite_support_filter());
  if (!config.broker_port_range) filters.push_back(unnamed_broker_filter());
  if (!config.pull_via_pop.groups.empty()) filters.push_back(orderly_takeover_filter(config));
  filters.push_back(pull_via_pop_filter(environment));
  filters.push_back(retry_origin_filter(environment));
  filters.push_back(virtual_offset_guard_filter());
  filters.push_back(pop_leftovers_filter(environment));
  filters.push_back(producer_registration_filter());
  filters.push_back(member_list_filter(environment.scope));
  filters.push_back(transaction_check_filter());
  filters.push_back(topic_deletion_filter(environment));
  if (!config.keep_store_hosts) filters.push_back(store_host_filter(environment.addresses));
  return filters;
}

}  // namespace gantry::proxy
