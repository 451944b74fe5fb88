#include "doctor/pull_via_pop_doctor.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "doctor/conversion_advice.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/client_id.h"
#include "queueing/held_messages.h"
#include "queueing/member_id.h"
#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/member_reports.h"
#include "rocketmq/ordered_ceiling.h"
#include "wire/bodies/consumer_offsets.h"
#include "wire/codes.h"
#include "wire/pop_receipt.h"

namespace gantry::doctor {
namespace {

using BrokerByGroup = std::map<std::string, const MasterGroups*>;  // One broker that the group reads from.

void check_stored_offsets(const MasterGroups& master, BrokerByGroup& groups, Findings& findings) {
  for (const auto& [key, offsets] : master.offsets.offset_table) {
    const std::size_t at = key.find('@');
    const std::string topic = key.substr(0, at), group = key.substr(at + 1);
    groups.emplace(group, &master);
    if (std::ranges::none_of(offsets | std::views::values, pull_via_pop::is_virtual)) continue;
    findings.add(Findings::State::failed, "group " + group,
                 fmt::format("broker {} has stored a virtual offset for topic {}", master.address, topic),
                 "a --pull-via-pop consumer bypassed the proxy, and the backlog will be skipped: stop the group, then "
                 "use gantry group reset");
  }
}

queueing::GroupTerms stored_terms(const wire::ConsumerOffsets& stored, const std::string& group) {
  const auto offsets = stored.offset_table.find(queueing::retry_topic(group) + "@" + group);
  if (offsets == stored.offset_table.end()) return {};
  const auto found = offsets->second.find(queueing::kTermsQueueId);
  return found == offsets->second.end() ? queueing::GroupTerms() : queueing::GroupTerms::decode(found->second);
}

boost::asio::awaitable<Result<pull_via_pop::BrokerFacts>> broker_facts(rocketmq::Cluster& cluster, std::string name,
                                                                       std::string address, bool has_slaves) {
  wire::Command request = wire::make_request(wire::request_code::kGetBrokerConfig);
  const auto response = co_await cluster.call_ok(address, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  co_return pull_via_pop::BrokerFacts::of(std::move(name), *response, has_slaves);
}

rocketmq::ReportQuery query_for_members(const std::string& address, const std::string& group,
                                        const wire::ConsumerConnection& members) {
  return {.group = group,
          .lists = {{"", address, std::make_shared<wire::ConsumerConnection>(members)}},
          .wait = std::chrono::seconds(5)};
}

struct Conversion {
  bool is_converted = false;      // Any consumer is.
  bool has_broker_ports = false;  // Every consumer is connected to a proxy's port for this broker.
};

// A proxy responds for a consumer that it converts, or else the consumer's report shows which kind of offset it uses.
boost::asio::awaitable<Conversion> check_member_offsets(rocketmq::Cluster& cluster, std::string address,
                                                        std::string group, const wire::ConsumerConnection& members,
                                                        Findings& findings) {
  std::size_t converted = 0, on_broker_port = 0;
  std::vector<std::string> native;
  rocketmq::ReportQuery query = query_for_members(address, group, members);
  query.kind = rocketmq::ReportKind::held;
  query.members = rocketmq::member_ids(query.lists);
  std::erase_if(query.members, queueing::is_proxy_member);
  const auto reports = co_await cluster.reports().request(query);
  for (std::size_t i = 0; i < reports.size(); ++i) {
    if (!reports[i] || !reports[i]->info->mq_pop_table.empty()) continue;
    const auto& info = reports[i]->info;
    if (info->properties.contains(queueing::kHeldBrokerField)) ++on_broker_port;
    const auto is_virtual = [](const auto& queue) { return pull_via_pop::is_virtual(queue.second.commit_offset); };
    if (info->properties.contains(queueing::kHeldField) || std::ranges::any_of(info->mq_table, is_virtual)) {
      ++converted;
    } else if (!info->mq_table.empty()) {
      native.push_back(queueing::shown_client_id(query.members[i]));
    }
  }
  if (converted == 0) co_return Conversion();
  const std::string found = fmt::format("{} of {} consumers pull via POP", converted, members.connection_set.size());
  const std::string advice = "connect every consumer to a current proxy that has its key";
  if (!native.empty()) {
    findings.add(Findings::State::failed, "group " + group,
                 fmt::format("half converted: {}, but {:?} does not", found, native.front()), advice);
  } else if (converted < members.connection_set.size()) {
    findings.add(Findings::State::warning, "group " + group, found + "; the others report no pulled queues", advice);
  } else {
    findings.add(Findings::State::ok, "group " + group, found);
  }
  const Conversion conversion{.is_converted = true, .has_broker_ports = on_broker_port == reports.size()};
  co_return conversion;
}

boost::asio::awaitable<Result<Findings>> check_for_conversion(rocketmq::Cluster& cluster, const MasterGroups& master,
                                                              std::string group, std::set<std::string>& converted) {
  const auto members = master.members_of(group);
  if (!members) co_return std::unexpected(members.error());
  Findings findings;
  const Conversion found = co_await check_member_offsets(cluster, master.address, group, *members, findings);
  if (found.is_converted) converted.insert(std::move(group));
  co_return findings;
}

bool is_outage(const Error& error) { return error.code == Errc::timeout || error.code == Errc::unavailable; }

// Checks one group on one master after another.
class ConversionCheck {
 public:
  ConversionCheck(std::shared_ptr<rocketmq::Cluster> cluster, std::string group)
      : cluster_(std::move(cluster)), admin_(cluster_), group_(std::move(group)) {}

  boost::asio::awaitable<Findings> run() {
    const auto info = co_await admin_.cluster_info();
    if (!info) {
      findings_.add(Findings::State::failed, "cluster", info.error().message);
      co_return std::move(findings_);
    }
    bool is_complete = true;
    for (const auto& entry : info->broker_addr_table) {
      const auto checked = co_await check_broker(entry.second);
      if (checked) continue;
      is_complete = false;
      findings_.add(Findings::State::failed, "broker " + entry.first, "cannot be checked: " + checked.error().message,
                    is_outage(checked.error())
                        ? "check that its master is running and can be reached from here"
                        : "use the real name server, and an administrator's --access-key and --secret-key");
    }
    if (members_by_broker_.size() == 1 && !has_broker_ports_)
      advise_on_unnamed_broker(members_by_broker_.front(), findings_);
    const auto warnings = co_await rocketmq::ordered_ceiling_warnings(cluster_, ordered_topics_);
    for (const std::string& warning : warnings) findings_.add(Findings::State::warning, "ordered throughput", warning);
    if (!is_known_ && !is_complete) {
      findings_.add(Findings::State::failed, "group " + group_,
                    "not checked: it may be on a broker that could not be checked",
                    "run this check again when every broker responds");
    } else if (!is_known_) {
      findings_.add(Findings::State::failed, "group " + group_, "no broker has offsets or consumers of this group",
                    "check the name, which includes any namespace; start a new group's consumers once");
    } else if (seen_clients_.empty() && is_complete) {
      findings_.add(Findings::State::warning, "consumers", "none is connected, so their kind is unknown",
                    "run this check again while they are running");
    }
    co_return std::move(findings_);
  }

 private:
  static constexpr std::size_t kClientsMax = 64;  // Further consumers are not asked.

  boost::asio::awaitable<Result<void>> check_broker(wire::BrokerData data) {
    const std::string* master = rocketmq::master_of(data);
    if (master == nullptr) co_return fail(Errc::unavailable, "it has no master");
    const auto broker = co_await broker_facts(*cluster_, data.broker_name, *master, data.broker_addrs.size() > 1);
    if (!broker) co_return std::unexpected(broker.error());
    const auto stored = co_await stored_offsets(*cluster_, *master);
    if (!stored) co_return std::unexpected(stored.error());
    const auto groups = co_await admin_.groups(*master);
    if (!groups) co_return std::unexpected(groups.error());
    const auto members = co_await admin_.consumer_connection(*master, group_);
    if (!members && members.error().code != Errc::not_found) co_return std::unexpected(members.error());

    pull_via_pop::TopicsByGroup topics = pull_via_pop::topics_by_group(*stored);
    if (!members && !topics.contains(group_)) co_return Result<void>();  // The group does not use this broker.
    is_known_ = true;
    for (const std::string& name : groups->subscription_group_table | std::views::keys) topics.try_emplace(name);
    if (members) {
      for (const std::string& topic : members->subscription_table | std::views::keys) {
        if (!queueing::is_retry_topic(topic)) topics[group_].insert(topic);
      }
    }
    advise_on_pop_modes(*broker, stored_terms(*stored, group_).order, findings_);
    const bool collides =
        add_objection("group " + group_, pull_via_pop::check_retry_topics(*broker, group_, topics), findings_);
    if (!collides) findings_.add(Findings::State::ok, "broker " + broker->name + " retry topics", "no name collides");
    if (members) co_await check_consumers(*master, *members);
    if (members) members_by_broker_.push_back(*members);
    for (const std::string& topic : topics[group_]) {
      if (!collides) co_await check_leftovers(*master, wire::pop_retry_topic_v1(topic, group_), *stored);
      co_await check_leftovers(*master, wire::pop_retry_topic_v2(topic, group_), *stored);
    }
    co_return Result<void>();
  }

  boost::asio::awaitable<void> check_consumers(std::string address, const wire::ConsumerConnection& members) {
    rocketmq::ReportQuery query = query_for_members(address, group_, members);
    const bool is_first = seen_clients_.empty();
    for (const wire::Connection& client : members.connection_set) {
      if (!seen_clients_.insert(client.client_id).second) continue;
      if (seen_clients_.size() == kClientsMax + 1)
        findings_.add(Findings::State::warning, "consumers", fmt::format("only {} were examined", kClientsMax));
      if (seen_clients_.size() <= kClientsMax) query.members.push_back(client.client_id);
    }
    const auto reports = co_await cluster_->reports().request(query);
    const ConversionTerms terms{.name_servers = cluster_->name_servers()};
    for (std::size_t i = 0; i < reports.size(); ++i) {
      const wire::Connection& client = *query.lists.front().find(query.members[i]);
      if (!reports[i] && reports[i].error().is_withheld()) {
        advise_on_unasked_consumer(members, client, reports[i].error().message, terms, findings_);
        continue;
      }
      std::optional<wire::ConsumerRunningInfo> report;
      if (reports[i]) report = *reports[i]->info;
      advise_on_consumer(members, client, report, terms, findings_);
      if (!report || report->properties["PROP_CONSUMEORDERLY"] != "true") continue;
      for (const std::string& topic : members.subscription_table | std::views::keys) ordered_topics_.insert(topic);
    }
    if (!is_first) co_return;
    const Conversion found = co_await check_member_offsets(*cluster_, address, group_, members, findings_);
    is_converted_ = found.is_converted;
    has_broker_ports_ = found.has_broker_ports;
  }

  // Only an unordered POP reads a POP retry topic.
  boost::asio::awaitable<void> check_leftovers(std::string address, std::string topic,
                                               const wire::ConsumerOffsets& stored) {
    const auto offsets = stored.offset_table.find(topic + "@" + group_);
    if (offsets == stored.offset_table.end()) co_return;
    const auto stats = co_await admin_.topic_stats(address, topic);
    if (!stats) co_return;
    std::int64_t left = 0;
    for (const auto& [queue, range] : stats->offset_table) {
      const auto found = offsets->second.find(queue.queue_id);
      const std::int64_t next = std::max(range.min_offset, found == offsets->second.end() ? 0 : found->second);
      left += std::max<std::int64_t>(range.max_offset - next, 0);
    }
    if (left == 0) co_return;
    const bool are_stranded = !seen_clients_.empty() && !is_converted_;
    findings_.add(are_stranded ? Findings::State::failed : Findings::State::warning, "group " + group_,
                  fmt::format("{} messages wait in {} on {}", left, topic, address),
                  "only an unordered converted consumer reads them: run one before you switch the group off or make it "
                  "orderly");
  }

  std::shared_ptr<rocketmq::Cluster> cluster_;
  rocketmq::AdminQueries admin_;
  std::string group_;
  Findings findings_;
  std::set<std::string> seen_clients_, ordered_topics_;
  std::vector<wire::ConsumerConnection> members_by_broker_;
  bool is_known_ = false, is_converted_ = false, has_broker_ports_ = false;
};

}  // namespace

boost::asio::awaitable<void> check_converted_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    const std::vector<MasterGroups>& masters, Findings& findings) {
  BrokerByGroup brokers;
  for (const MasterGroups& master : masters) check_stored_offsets(master, brokers, findings);
  std::vector<std::string> groups;
  for (const auto& [group, master] : brokers) groups.push_back(group);
  std::set<std::string> converted;
  rocketmq::IndexedWork<Result<Findings>> check = [&](std::size_t i) {
    return check_for_conversion(*cluster, *brokers.at(groups[i]), groups[i], converted);
  };
  co_await check_groups(cluster->io(), "the consumers", groups, std::move(check), findings);
  if (converted.empty()) co_return;
  for (const MasterGroups& master : masters) {
    // These can come to apply after a group's conversion.
    const auto broker = co_await broker_facts(*cluster, master.name, master.address, master.has_slaves);
    if (!broker) continue;
    const pull_via_pop::TopicsByGroup topics = pull_via_pop::topics_by_group(master.offsets);
    for (const std::string& group : converted) {
      if (!topics.contains(group)) continue;
      const queueing::DeclaredOrder order = stored_terms(master.offsets, group).order;
      add_objection("group " + group, pull_via_pop::check_retry_topics(*broker, group, topics), findings);
      add_objection("group " + group, pull_via_pop::check_failover(*broker, order), findings);
    }
  }
}

boost::asio::awaitable<Result<Findings>> diagnose_conversion(std::shared_ptr<rocketmq::Cluster> cluster,
                                                             std::string group) {
  if (!queueing::is_valid_group(group))
    co_return fail(Errc::invalid_argument, "--pull-via-pop: {:?} is not a group's name", group);
  ConversionCheck check(std::move(cluster), std::move(group));
  co_return co_await check.run();
}

}  // namespace gantry::doctor
