// The proxy's filters and their order.
#pragma once

#include <boost/asio/io_context.hpp>
#include <vector>

#include "base/error.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "proxy/filters/filter.h"

namespace gantry::proxy {

// What filters may use. The referenced objects outlive them.
struct FilterEnvironment {
  boost::asio::io_context& io;
  const Config& config;
  Clusters& clusters;
};

// The filters that the configuration enables, from the client's side to the brokers'. An error stops the start-up.
Result<std::vector<FilterFactory>> make_filters(const FilterEnvironment& environment);

// Each is defined in the file of its name.
FilterFactory group_rename_filter(const Config& config);
FilterFactory member_list_filter();
FilterFactory offset_query_filter();
FilterFactory request_reply_filter();
FilterFactory transaction_check_filter();

// The factory of a filter without per-connection state.
inline FilterFactory shared_filter(std::shared_ptr<Filter> filter) {
  return [filter = std::move(filter)](const FilterContext&) { return filter; };
}

}  // namespace gantry::proxy
