#include "proxy/filters/pull_via_pop/status_report.h"

#include <algorithm>
#include <memory>
#include <set>

#include "pull_via_pop/virtual_offset.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::proxy {
namespace {

constexpr std::chrono::seconds kIdentifyTimeout{2};
constexpr std::size_t kCandidateIdsMax = 1'024;  // A client of a larger group is identified by its next heartbeat.

StatusReport decode_status_report(const Result<wire::Command>& response) {
  if (!response) return std::unexpected(response.error());
  if (response->code != wire::response_code::kSuccess) return fail(Errc::unimplemented, "{}", response->remark);
  // The Go client cannot encode its statistics for 10 s after their first sample, and then responds without a body.
  if (response->body.empty()) return fail(Errc::timeout, "the report is not ready: {}", response->remark);
  return wire::decode_body<wire::ConsumerRunningInfo>(response->body);
}

bool is_clustering_push(const wire::ConsumerRunningInfo& report) {
  const auto has = [&](const std::string& name, std::string_view value) {
    const auto found = report.properties.find(name);
    return found != report.properties.end() && found->second == value;
  };
  return has("PROP_CONSUME_TYPE", wire::kConsumePassively) && has("messageModel", "CLUSTERING");
}

// The client rejects every ID but its own and those of other client instances in its process. If several are left, none
// is certain.
void try_member_ids(remoting::Peer& client, const std::string& group, const std::set<std::string>& ids,
                    std::function<void(ReconnectedClient)> done) {
  if (ids.empty() || ids.size() > kCandidateIdsMax) return done({});
  struct Search {
    std::size_t pending = 0, candidates = 0;
    ReconnectedClient found;
    std::function<void(ReconnectedClient)> done;
  };
  const auto search = std::make_shared<Search>(Search{ids.size(), 0, {}, std::move(done)});
  for (const std::string& id : ids) {
    request_status_report(client, group, id, kIdentifyTimeout, [search, id](const StatusReport& report) {
      if (report || report.error().code != Errc::unimplemented) {
        ++search->candidates;
        search->found = {report && has_virtual_offsets(*report), id};
      }
      if (--search->pending == 0) search->done(search->candidates == 1 ? search->found : ReconnectedClient());
    });
  }
}

void search_members(const FilterContext& context, const RenamedGroup& group, const pull_via_pop::Signer& signer,
                    std::function<void(ReconnectedClient)> done) {
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerListByGroup);
  request.fields.add("consumerGroup", group.at_brokers);
  if (signer) wire::sign(request, *signer);
  context.call(std::move(request), std::nullopt,
               [client = context.client(), group, done = std::move(done)](wire::Command&& response) mutable {
                 const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response.body);
                 std::set<std::string> ids;
                 if (members) ids.insert(members->consumer_id_list.begin(), members->consumer_id_list.end());
                 try_member_ids(*client, group.at_client, ids, std::move(done));
               });
}

}  // namespace

bool has_virtual_offsets(const wire::ConsumerRunningInfo& report) {
  return std::ranges::any_of(report.mq_table,
                             [](const auto& entry) { return pull_via_pop::is_virtual(entry.second.commit_offset); });
}

void request_status_report(remoting::Peer& client, const std::string& group, const std::string& client_id,
                           std::chrono::milliseconds timeout, std::function<void(const StatusReport&)> on_report) {
  const wire::GetConsumerRunningInfoRequestHeader header{group, client_id};
  client.send_request(wire::make_request(wire::request_code::kGetConsumerRunningInfo, header), timeout,
                      [on_report = std::move(on_report)](Result<wire::Command>&& response) {
                        on_report(decode_status_report(response));
                      });
}

void identify_client(const FilterContext& context, RenamedGroup group, pull_via_pop::Signer signer,
                     std::function<void(ReconnectedClient)> done) {
  const std::string name = group.at_client;
  request_status_report(*context.client(), name, kAnyClientId, kIdentifyTimeout,
                        [context, group = std::move(group), signer = std::move(signer),
                         done = std::move(done)](const StatusReport& report) {
                          if (report) return done({has_virtual_offsets(*report), {}, is_clustering_push(*report)});
                          if (report.error().code != Errc::unimplemented) return done({});
                          search_members(context, group, signer, done);
                        });
}

}  // namespace gantry::proxy
