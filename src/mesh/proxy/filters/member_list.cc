// Removes duplicates from a group's member list. After a proxy's machine dies, brokers list its clients twice for two
// minutes. Consumers divide the queues by position in the list, so nobody would read a duplicate's share.
#include <spdlog/spdlog.h>

#include <algorithm>

#include "net/log_limit.h"
#include "proxy/filters/answer_change.h"
#include "proxy/filters/registry.h"
#include "proxy/filters/withheld_errors.h"
#include "proxy/upstream/upstream_session.h"
#include "queueing/member_id.h"
#include "wire/bodies/consumer.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace {

// Pull and push consumers leave a share of the queues to every member in the list.
void warn_of_grpc_members(std::string_view group, const std::vector<std::string>& ids, net::LogLimit* limit) {
  const auto grpc = std::ranges::count_if(ids, queueing::is_proxy_member);
  if (grpc == 0 || grpc == std::ssize(ids) || limit == nullptr || !limit->admit()) return;
  spdlog::warn(
      "proxy: group {:?} has gRPC consumers and remoting pull or push consumers, and both move its offsets; "
      "convert it with `gantry group switch`, or use one kind",
      group);
}

Result<void> check_members(std::string_view group, net::LogLimit* limit, wire::Command& response) {
  auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response.body);
  if (!members) return std::unexpected(members.error());
  std::vector<std::string>& ids = members->consumer_id_list;
  warn_of_grpc_members(group, ids, limit);
  std::ranges::sort(ids);
  const auto duplicates = std::ranges::unique(ids);
  if (duplicates.empty()) return {};
  ids.erase(duplicates.begin(), duplicates.end());
  response.body = wire::encode_body(*members);
  return {};
}

class MemberListFilter final : public Filter {
 public:
  explicit MemberListFilter(net::Scope& scope) : scope_(scope) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code != wire::request_code::kGetConsumerListByGroup) return FilterStatus::next;
    // The Go client takes an error for an empty list, and drops its queues. It keeps them if a broker does not respond.
    withhold_errors_from_go(scope_, request, wire::response_code::kServiceNotAvailable);
    // The gRPC front end requests the list for every group, also for one whose other members use POP.
    const auto limit = request.session->is_gateway() || request.is_internal ? nullptr : mixed_log_;
    change_answer(request, [group = std::string(request.command.fields.get("consumerGroup")),
                            limit](wire::Command& response) { return check_members(group, limit.get(), response); });
    return FilterStatus::next;
  }

 private:
  net::Scope& scope_;
  std::shared_ptr<net::LogLimit> mixed_log_ = std::make_shared<net::LogLimit>(std::chrono::minutes(1));
};

}  // namespace

FilterFactory member_list_filter(net::Scope& scope) { return shared_filter(std::make_shared<MemberListFilter>(scope)); }

}  // namespace gantry::proxy
