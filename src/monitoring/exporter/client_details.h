// Adds the consumers' own reports to what a cycle has read from the brokers.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "exporter/config.h"
#include "exporter/facts.h"
#include "lag/latest_reports.h"
#include "rocketmq/cluster.h"

namespace gantry::exporter {

// The references must stay valid until the call completes.
boost::asio::awaitable<void> read_client_details(rocketmq::Cluster& cluster, const Config& config,
                                                 lag::LatestReports& latest, lag::ReportWait wait, ClusterFacts& facts);

}  // namespace gantry::exporter
