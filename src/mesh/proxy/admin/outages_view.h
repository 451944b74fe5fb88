// The topics whose requests fail, for the dashboard. Pure.
#pragma once

#include <boost/json/array.hpp>

#include "proxy/admin/recent_views.h"

namespace gantry::proxy {

// The contract is Outage in web/src/proxy/api.ts. Those with the most failures come first.
boost::json::array outages_json(const RecentViews::Span& seen);

boost::json::array failures_json(const Traffic::Failures& failures);  // The most frequent code comes first.

}  // namespace gantry::proxy
