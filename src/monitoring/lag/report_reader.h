// Requests the consumers' reports through the brokers. A reading uses the reports that have already arrived, so an
// unresponsive consumer never delays it.
//
// Use it on the thread of the cluster's io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "lag/report_schedule.h"
#include "rocketmq/cluster.h"
#include "rocketmq/report_query.h"

namespace gantry::lag {

// For LagReading::warnings.
std::string denied_reports_warning(const std::string& group, const ConsumerReports& reports);

class ReportReader {
 public:
  explicit ReportReader(std::shared_ptr<rocketmq::Cluster> cluster);
  ~ReportReader();
  ReportReader(const ReportReader&) = delete;
  ReportReader& operator=(const ReportReader&) = delete;

  // Returns the group's latest reports, and requests those that are due in the background.
  std::shared_ptr<const ConsumerReports> poll(const LagReading& reading, std::vector<rocketmq::MemberList> lists);
  // For a command that has no later reading: requests a few reports, and waits up to two seconds for them.
  boost::asio::awaitable<std::shared_ptr<const ConsumerReports>> read(LagReading reading,
                                                                      std::vector<rocketmq::MemberList> lists);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace gantry::lag
