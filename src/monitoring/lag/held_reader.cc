#include "lag/held_reader.h"

#include "base/sweep.h"
#include "lag/held_count.h"

namespace gantry::lag {

void HeldQuery::add(const FactsAtBroker& broker, rocketmq::MemberList members) {
  lists.push_back(std::move(members));
  offsets[broker.name] = progress_of(broker.queues);
  if (broker.profile.filter && !broker.profile.filter->matches_everything()) own_share.reset();
}

boost::asio::awaitable<Held> HeldReader::read(HeldQuery query, ReportWait wait) {
  constexpr std::chrono::minutes kUnusedFor{15};
  const ReportTime now = ReportTime::clock::now();
  const std::pair key(query.topic, query.group);
  sweep_before_insert(pairs_, key, [&](const Pair& old) { return now - old.read_at > kUnusedFor; });
  Pair& pair = pairs_[key];
  pair.read_at = now;
  pair.deliveries.add(query.offsets, query.own_share, query.offsets_at.value_or(now));

  rocketmq::ReportQuery wanted{.group = query.group,
                               .lists = std::move(query.lists),
                               .kind = rocketmq::ReportKind::held,
                               .wait = std::chrono::seconds(wait.is_command ? 2 : 5),
                               .needs_fresh = true,
                               .needs_all_brokers = true};
  wanted.members = rocketmq::member_ids(wanted.lists);
  const auto reports = co_await reports_.read(query.topic, std::move(wanted), wait);
  co_return count_held(query.topic, query.group, *reports, pair.deliveries, ReportTime::clock::now());
}

}  // namespace gantry::lag
