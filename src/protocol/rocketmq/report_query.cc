#include "rocketmq/report_query.h"

#include <algorithm>
#include <set>

namespace gantry::rocketmq {

const wire::Connection* MemberList::find(const std::string& member) const {
  const auto found = std::ranges::find(consumers->connection_set, member, &wire::Connection::client_id);
  return found == consumers->connection_set.end() ? nullptr : &*found;
}

std::vector<std::string> member_ids(const std::vector<MemberList>& lists) {
  std::set<std::string_view> ids;
  for (const MemberList& list : lists) {
    for (const wire::Connection& member : list.consumers->connection_set) ids.insert(member.client_id);
  }
  return {ids.begin(), ids.end()};
}

}  // namespace gantry::rocketmq
