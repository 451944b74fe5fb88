#include "rocketmq/report_decoding.h"

#include "queueing/client_id.h"
#include "queueing/held_messages.h"
#include "rocketmq/cluster.h"
#include "wire/body.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::rocketmq {
namespace {

NoReport failure_in(wire::Command response, const std::string& member) {
  using enum NoReport::Cause;
  if (const std::size_t at = response.remark.find(member); at != std::string::npos)
    response.remark.replace(at, member.size(), queueing::shown_client_id(member));
  if (response.code == wire::response_code::kNoPermission)
    return {denied, response.remark.empty() ? "no permission" : response.remark};
  std::string message = error_of_response(response, "the broker").message;
  if (response.code == wire::response_code::kConsumeMsgTimeout || response.code == wire::response_code::kSystemBusy)
    return {unresponsive, std::move(message)};
  // Brokers have no response code for this.
  return {response.remark.ends_with("not online") ? disconnected : failed, std::move(message)};
}

}  // namespace

wire::Command report_request(const ReportQuery& query, const std::string& member) {
  const wire::GetConsumerRunningInfoRequestHeader header{query.group, member, false};
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
  if (query.kind != ReportKind::held) return request;
  request.fields.add(queueing::kHeldField, "true");
  if (query.members.size() > 1) request.fields.add(queueing::kHeldGroupField, "true");
  return request;
}

std::expected<wire::ConsumerRunningInfo, NoReport> decode_report(wire::Command response, const std::string& member) {
  constexpr wire::JsonLimits kLimits{16 * 1024 * 1024, 32, 8 * 1024 * 1024};
  if (response.code != wire::response_code::kSuccess) return std::unexpected(failure_in(std::move(response), member));
  auto info = wire::decode_body<wire::ConsumerRunningInfo>(response.body, kLimits);
  if (!info) return std::unexpected(NoReport{NoReport::Cause::failed, info.error().message});
  return std::move(*info);
}

std::map<std::string, wire::ConsumerRunningInfo> take_other_members(wire::ConsumerRunningInfo& info) {
  const std::string prefix = queueing::kHeldMemberPrefix;
  std::map<std::string, wire::ConsumerRunningInfo> others;
  auto next = info.properties.lower_bound(prefix);
  for (; next != info.properties.end() && next->first.starts_with(prefix); next = info.properties.erase(next))
    others[next->first.substr(prefix.size())].properties[queueing::kHeldField] = std::move(next->second);
  return others;
}

}  // namespace gantry::rocketmq
