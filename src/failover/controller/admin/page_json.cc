#include "controller/admin/page_json.h"

#include <algorithm>
#include <ranges>

#include "base/json_members.h"
#include "base/letter_case.h"
#include "controller/elections/recommended_broker.h"
#include "controller/status/set_json.h"
#include "replication/explanation.h"

namespace gantry::controller {

namespace json = boost::json;
using replication::ElectionRecord;

namespace {

// Without a quorum, a dead master stays in the stored state.
SetState shown_state(const SetView& view) {
  if (view.is_master_unconfirmed) return SetState::unknown;
  const bool has_dead_master = view.set.master_id && !replication::facts_of(view.facts, *view.set.master_id).alive;
  return has_dead_master ? SetState::no_master : state_of(view);
}

bool named(const SetView& view, std::string_view search) {
  return contains_in_any_case(view.set.broker_name, search) || contains_in_any_case(view.set.cluster_name, search);
}

bool matches(const SetView& view, const SetQuery& query) {
  if (query.state && shown_state(view) != *query.state) return false;
  if (query.search.empty() || named(view, query.search)) return true;
  return std::ranges::any_of(view.set.members,
                             [&](const auto& member) { return contains_in_any_case(member.address, query.search); });
}

std::int64_t changed_at_ms(const SetView& view) {
  return view.set.history().empty() ? 0 : view.set.history().back().proposed_at_ms;
}

json::object election_json(const ElectionRecord& record) {
  return {{"at_ms", record.proposed_at_ms},
          {"epoch", record.master_epoch},
          {"old_master", or_null(record.old_master)},
          {"new_master", or_null(record.new_master)},
          {"reason", replication::to_string(record.reason)},
          {"unclean", record.unclean},
          {"line", replication::line_of(record)}};
}

json::object row_json(const SetView& view) {
  const auto& set = view.set;
  json::array replicas;
  for (std::size_t i = 0; i < set.members.size(); ++i) {
    const auto& member = set.members[i];
    const bool heard = i < view.facts.size() && view.facts[i].epoch >= 0;
    const bool is_unconfirmed = view.is_master_unconfirmed && member.broker_id == set.master_id;
    replicas.push_back(
        {{"id", member.broker_id},
         {"address", member.address},
         {"alive", is_unconfirmed ? json::value(nullptr) : json::value(i < view.facts.size() && view.facts[i].alive)},
         {"in_sync", set.in_sync(member.broker_id)},
         {"fitness", to_string(i < view.fitness.size() ? view.fitness[i].verdict : Fitness::Verdict::unknown)},
         {"epoch", heard ? json::value(view.facts[i].epoch) : json::value(nullptr)},
         {"max_offset",
          heard && view.facts[i].max_offset >= 0 ? json::value(view.facts[i].max_offset) : json::value(nullptr)}});
  }
  json::object row = json_of(set);
  row["state"] = to_string(shown_state(view));
  row["changed_at_ms"] = set.history().empty() ? json::value(nullptr) : json::value(changed_at_ms(view));
  row["replicas"] = std::move(replicas);
  return row;
}

int badness(SetState state) {
  switch (state) {
    case SetState::no_master: return 0;
    case SetState::unknown: return 1;
    case SetState::degraded: return 2;
    case SetState::new_set: return 3;
    case SetState::healthy: return 4;
  }
  return 5;
}

// `rows` are ascending by name, which decides among equals.
void sort_rows(std::vector<const SetView*>& rows, SetQuery::Sort sort) {
  switch (sort) {
    case SetQuery::Sort::name: return;
    case SetQuery::Sort::state:
      std::ranges::stable_sort(rows, {}, [](const SetView* view) { return badness(shown_state(*view)); });
      return;
    case SetQuery::Sort::epoch:
      std::ranges::stable_sort(rows, std::ranges::greater{},
                               [](const SetView* view) { return view->set.master_epoch; });
      return;
    case SetQuery::Sort::changed:
      std::ranges::stable_sort(rows, std::ranges::greater{}, [](const SetView* view) { return changed_at_ms(*view); });
  }
}

using Sort = SetQuery::Sort;
constexpr std::pair<std::string_view, SetState> kStateWords[] = {{"healthy", SetState::healthy},
                                                                 {"degraded", SetState::degraded},
                                                                 {"no_master", SetState::no_master},
                                                                 {"new", SetState::new_set},
{"unknown", SetState::unknown}};
constexpr std::pair<std::string_view, Sort> kSortWords[] = {
    {"name", Sort::name}, {"state", Sort::state}, {"epoch", Sort::epoch}, {"changed", Sort::changed}};
constexpr std::size_t kOffsetMax = 1'000'000;

}  // namespace

Result<SetQuery> parse_set_query(const http::Parameters& given) {
  SetQuery query;
  http::ListParameters parameters(given);
  parameters.search("search", query.search);
  parameters.word("state", kStateWords, query.state);
  parameters.word("sort", kSortWords, query.sort);
  parameters.number("offset", kOffsetMax, query.offset);
  parameters.number("limit", kPageRowsMax, query.limit);
  if (auto read = parameters.end(); !read) return std::unexpected(read.error());
  return query;
}

Result<ElectionQuery> parse_election_query(const http::Parameters& given) {
  ElectionQuery query;
  http::ListParameters parameters(given);
  parameters.search("search", query.search);
  parameters.number("limit", kPageRowsMax, query.limit);
  if (auto read = parameters.end(); !read) return std::unexpected(read.error());
  return query;
}

json::object node_json(const NodeView& node, const std::vector<SetView>& sets, std::int64_t now_ms) {
  json::array members;
  for (const MemberView& member : node.members) {
    members.push_back({{"id", member.id},
                       {"name", member.name},
                       {"address", member.address},
                       {"voter", member.voter},
                       {"alive", member.alive ? json::value(*member.alive) : json::value(nullptr)},
                       {"lag", member.lag ? json::value(*member.lag) : json::value(nullptr)}});
  }
  std::uint64_t by_state[std::size(kStateWords)] = {};
  for (const SetView& view : sets) ++by_state[static_cast<std::size_t>(shown_state(view))];
  const auto count = [&](SetState state) { return by_state[static_cast<std::size_t>(state)]; };
  const Readiness readiness = readiness_of(node);
  return {{"now_ms", now_ms},
          {"name", node.name},
          {"address", node.address},
          {"group", node.group},
          {"ready", readiness.ready},
          {"why", readiness.why},
          {"role", node.member ? json::value(raft::to_string(node.role)) : json::value(nullptr)},
          {"term", node.member ? json::value(node.term) : json::value(nullptr)},
          {"leader", or_null(node.leader)},
          {"leader_address", or_null(node.leader_address)},
          {"commit_index", node.member ? json::value(node.commit) : json::value(nullptr)},
          {"applied_index", node.member ? json::value(node.applied) : json::value(nullptr)},
          {"brokers_alive", node.brokers_alive},
          {"alerts", alerts_json(node.failover.alerts)},
          {"members", std::move(members)},
          {"sets",
           {{"total", sets.size()},
            {"healthy", count(SetState::healthy)},
            {"degraded", count(SetState::degraded)},
            {"no_master", count(SetState::no_master)},
            {"new", count(SetState::new_set)},
            {"unknown", count(SetState::unknown)}}},
          {"broker_conf", sets.empty() ? json::value(recommended_broker_conf()) : json::value(nullptr)}};
}

json::object sets_json(const std::vector<SetView>& sets, const SetQuery& query) {
  std::vector<const SetView*> rows;
  for (const SetView& view : sets) {
    if (matches(view, query)) rows.push_back(&view);
  }
  sort_rows(rows, query.sort);
  json::array shown;
  for (const SetView* view : rows | std::views::drop(query.offset) | std::views::take(query.limit))
    shown.push_back(row_json(*view));
  return {{"total", sets.size()}, {"matching", rows.size()}, {"offset", query.offset}, {"sets", std::move(shown)}};
}

Result<json::object> set_json(const std::vector<SetView>& sets, std::string_view name) {
  const auto found = std::ranges::lower_bound(
      sets, name, {}, [](const SetView& view) -> std::string_view { return view.set.broker_name; });
  if (found == sets.end() || found->set.broker_name != name)
    return fail(Errc::not_found, "set {} is not known to this controller", name);
  json::object object = row_json(*found);
  json::array elections;
  for (const ElectionRecord& record : found->set.history() | std::views::reverse)
    elections.push_back(election_json(record));
  object["elections"] = std::move(elections);
  json::array candidates;
  for (const auto& candidate : found->set.candidates) {
    candidates.push_back({{"id", candidate.facts.broker_id},
                          {"verdict", candidate.facts.is_passed_over() ? std::string_view("passed_over")
                                                                       : replication::to_string(candidate.verdict)},
                          {"line", replication::line_of(candidate)}});
  }
  object["candidates"] = std::move(candidates);
  return object;
}

json::object elections_json(const std::vector<SetView>& sets, const ElectionQuery& query) {
  struct Row {
    const SetView* view;
    const ElectionRecord* record;
  };
  std::vector<Row> rows;
  for (const SetView& view : sets) {
    if (!query.search.empty() && !named(view, query.search)) continue;
    for (const ElectionRecord& record : view.set.history()) rows.push_back({&view, &record});
  }
  const auto newest = [](const Row& row) { return std::pair(row.record->proposed_at_ms, row.record->master_epoch); };
  const std::size_t shown = std::min(query.limit, rows.size());
  std::ranges::partial_sort(rows, rows.begin() + static_cast<std::ptrdiff_t>(shown), std::ranges::greater{}, newest);
  json::array elections;
  for (const Row& row : rows | std::views::take(shown)) {
    json::object election = election_json(*row.record);
    election["cluster"] = row.view->set.cluster_name;
    election["set"] = row.view->set.broker_name;
    elections.push_back(std::move(election));
  }
  return {{"elections", std::move(elections)}};
}

}  // namespace gantry::controller
