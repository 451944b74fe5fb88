// Builds a request for a consumer's report, and reads its response. Pure.
#pragma once

#include <map>
#include <string>

#include "rocketmq/report_query.h"
#include "wire/command.h"

namespace gantry::rocketmq {

wire::Command report_request(const ReportQuery& query, const std::string& member);

std::expected<wire::ConsumerRunningInfo, NoReport> decode_report(wire::Command response, const std::string& member);

// Removes the reports that a proxy has added for the group's other members, and returns them by member ID.
std::map<std::string, wire::ConsumerRunningInfo> take_other_members(wire::ConsumerRunningInfo& info);

}  // namespace gantry::rocketmq
