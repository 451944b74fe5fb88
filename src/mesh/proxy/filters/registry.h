// The proxy's filters and their order.
#pragma once

#include <boost/asio/io_context.hpp>
#include <vector>

#include "base/error.h"
#include "net/scope.h"
#include "proxy/config/config.h"
#include "proxy/discovery/advertised_addresses.h"
#include "proxy/discovery/clusters.h"
#include "proxy/filters/filter.h"
#include "pull_via_pop/group.h"

namespace gantry::proxy {

class AccessControl;

// What filters may use. The referenced objects outlive them.
struct FilterEnvironment {
  boost::asio::io_context& io;
  net::Scope& scope;  // The proxy cancels it when it stops, and joins it before any filter is destroyed.
  const Config& config;
  Clusters& clusters;
  const AdvertisedAddresses& addresses;
  std::shared_ptr<pull_via_pop::Groups> converted_groups = std::make_shared<pull_via_pop::Groups>();
  AccessControl* access = nullptr;  // Null unless Config::checks_access().
};

// The filters that the configuration enables, from the client's side to the brokers'.
std::vector<FilterFactory> make_filters(const FilterEnvironment& environment);

// Each is defined in the file of its name.
FilterFactory authentication_filter(const FilterEnvironment& environment);
FilterFactory authorization_filter(const FilterEnvironment& environment);
FilterFactory group_rename_filter(const Config& config);
FilterFactory lite_support_filter();
FilterFactory member_list_filter(net::Scope& scope);
FilterFactory offset_query_filter();
FilterFactory orderly_takeover_filter(const Config& config);
FilterFactory pop_leftovers_filter(const FilterEnvironment& environment);
FilterFactory pull_via_pop_filter(const FilterEnvironment& environment);
FilterFactory producer_registration_filter();
FilterFactory retry_origin_filter(const FilterEnvironment& environment);
FilterFactory send_back_failure_filter(net::Scope& scope);
FilterFactory send_back_filter(const Clusters& clusters);
FilterFactory store_host_filter(const AdvertisedAddresses& addresses);
FilterFactory topic_deletion_filter(const FilterEnvironment& environment);
FilterFactory transaction_check_filter();
FilterFactory unnamed_broker_filter();
FilterFactory virtual_offset_guard_filter();

// The factory of a filter without per-connection state.
inline FilterFactory shared_filter(std::shared_ptr<Filter> filter) {
  return [filter = std::move(filter)](const FilterContext&) { return filter; };
}

}  // namespace gantry::proxy
