#include "doctor/controller_group.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <memory>

#include "base/json_members.h"
#include "base/shell_word.h"
#include "controller/maintenance/set_status.h"
#include "controller/status/view.h"
#include "rocketmq/cluster.h"
#include "rocketmq/connection_advice.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"

namespace gantry::doctor {

namespace asio = boost::asio;
namespace json = boost::json;
using State = Findings::State;

namespace {

constexpr std::size_t kMembersMax = 100;                           // that are asked unnamed
constexpr std::int64_t kBehindEntries = controller::kReadyLagMax;  // doctor and /readyz must not disagree

std::int64_t number(const json::object& object, std::string_view name) { return integer_in(object, name).value_or(0); }
// It has no replicas if the controller left out their details.
controller::SetStatus set_status_or_empty(const json::value& set) {
  try {
    return controller::set_status_of(set);
  } catch (const std::exception&) {
    return {};
  }
}
const json::array& members_of(const json::object& status) {
  static const json::array kNone;
  const json::value* members = status.if_contains("members");
  return members && members->is_array() ? members->as_array() : kNone;
}

bool is_status(const json::value& value) {
  const json::object* status = value.if_object();
  if (!status || !status->contains("role")) return false;
  return std::ranges::all_of(members_of(*status), [](const json::value& one) {
    const json::object* member = one.if_object();
    return member && member->contains("id") && member->contains("name") && member->contains("address") &&
           member->contains("voter");
  });
}

Result<json::object> status_of(const Result<wire::Command>& answer, const std::string& address) {
  namespace rc = wire::response_code;
  if (!answer) return std::unexpected(answer.error());
  if (answer->code == rc::kRequestCodeNotSupported)
    return fail(Errc::unimplemented,
                "{} is not a Gantry controller. Check the port; for a Java controller, use mqadmin", address);
  if (answer->code != rc::kSuccess)
    return std::unexpected(rocketmq::error_of_response(*answer, "controller " + address));
  boost::system::error_code error;
  json::value value = json::parse(answer->body, error);
  if (error || !is_status(value)) return fail(Errc::corrupt, "{} answers something else than its status", address);
  return std::move(value.as_object());
}

std::string advice_on_failed(const NodeAnswer& node) {
  return rocketmq::connection_advice(rocketmq::kControllerServer, node.address, node.status.error());
}

// Of a group, and not one that waits to be of one.
bool is_member(const NodeAnswer& answer) { return answer.status && number(*answer.status, "id") != 0; }

// Who knows most.
const NodeAnswer* newest(const std::vector<NodeAnswer>& answers) {
  const NodeAnswer* best = nullptr;
  const auto rank = [](const NodeAnswer& one) {
    return std::pair(number(*one.status, "applied_index"), number(*one.status, "term"));
  };
  for (const NodeAnswer& one : answers) {
    if (is_member(one) && (!best || rank(one) > rank(*best))) best = &one;
  }
  return best;
}

const NodeAnswer* answer_of(const std::vector<NodeAnswer>& answers, const json::object& member) {
  for (const NodeAnswer& one : answers) {
    if (one.status &&
        (text_in(*one.status, "name") == text_in(member, "name") || one.address == text_in(member, "address")))
      return &one;
  }
  return nullptr;
}

const NodeAnswer* leader_among(const std::vector<NodeAnswer>& answers) {
  const NodeAnswer* best = nullptr;
  for (const NodeAnswer& one : answers) {
    if (!is_member(one) || text_in(*one.status, "role") != "leader") continue;
    if (!best || number(*one.status, "term") > number(*best->status, "term")) best = &one;
  }
  return best;
}

void list(std::string& names, const std::string& name) { names += (names.empty() ? "" : ", ") + name; }

// The voters of the group that `knows` tells of.
struct Voters {
  std::size_t all = 0, answered = 0, needed = 0, without_data = 0;
  std::string present, silent, empty;  // empty: they run, but not with the directories that they had
};
Voters voters_of(const std::vector<NodeAnswer>& answers, const json::object& knows) {
  Voters voters;
  for (const json::value& value : members_of(knows)) {
    const json::object& member = value.as_object();
    const json::value* voter = member.if_contains("voter");
    if (!voter || *voter != true) continue;
    ++voters.all;
    const NodeAnswer* answer = answer_of(answers, member);
    if (answer && is_member(*answer)) {
      ++voters.answered;
      list(voters.present, std::string(text_in(member, "name")));
    } else if (answer && answer->status) {
      ++voters.without_data;
      list(voters.empty, std::string(text_in(member, "name")));
    } else {
      list(voters.silent, fmt::format("{} at {}", text_in(member, "name"), text_in(member, "address")));
    }
  }
  voters.needed = voters.all / 2 + 1;
  return voters;
}

}  // namespace

asio::awaitable<std::vector<NodeAnswer>> ask_nodes(remoting::Client& client, std::vector<std::string> addresses,
                                                   std::chrono::milliseconds timeout) {
  struct Waiting {
    asio::steady_timer over;
    std::vector<NodeAnswer> answers;
    std::size_t missing;
  };
  const auto executor = co_await asio::this_coro::executor;
  auto waiting = std::make_shared<Waiting>(asio::steady_timer(executor), std::vector<NodeAnswer>(addresses.size()),
                                           addresses.size());
  waiting->over.expires_after(2 * timeout);  // each call ends by itself
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    waiting->answers[i].address = addresses[i];
    client.call(addresses[i], wire::make_request(wire::request_code::kGantryControllerStatus), timeout,
                [waiting, i](Result<wire::Command> answer) {
                  waiting->answers[i].status = status_of(answer, waiting->answers[i].address);
                  if (--waiting->missing == 0) waiting->over.cancel();
                });
  }
  boost::system::error_code ignored;
  if (!addresses.empty()) co_await waiting->over.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  co_return waiting->answers;
}

asio::awaitable<std::vector<NodeAnswer>> ask_group(remoting::Client& client, std::vector<std::string> addresses,
                                                   std::chrono::milliseconds timeout) {
  auto answers = co_await ask_nodes(client, addresses, timeout);
  std::vector<std::string> others;
  if (const NodeAnswer* knows = newest(answers)) {
    for (const json::value& value : members_of(*knows->status)) {
      const json::object& member = value.as_object();
      if (!answer_of(answers, member) && !std::ranges::count(addresses, text_in(member, "address")) &&
          others.size() < kMembersMax)
        others.emplace_back(text_in(member, "address"));
    }
  }
  auto more = co_await ask_nodes(client, others, timeout);
  answers.insert(answers.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
  co_return answers;
}

const NodeAnswer* way_to_leader(const std::vector<NodeAnswer>& answers) {
  if (const NodeAnswer* leader = leader_among(answers)) return leader;
  for (const NodeAnswer& one : answers) {
    if (is_member(one) && !text_in(*one.status, "leader").empty()) return &one;
  }
  return nullptr;
}

json::array members_unconfirmed(const std::vector<NodeAnswer>& answers) {
  json::array rows;
  if (const NodeAnswer* knows = newest(answers)) {
    for (const json::value& value : members_of(*knows->status)) {
      const json::object& member = value.as_object();
      const NodeAnswer* answer = answer_of(answers, member);
      rows.push_back(json::object{{"id", member.at("id")},
                                  {"name", member.at("name")},
                                  {"address", member.at("address")},
                                  {"role", answer ? answer->status->at("role") : json::value("unreachable")},
                                  {"voter", member.at("voter")},
                                  {"alive", answer ? json::value(true) : json::value(nullptr)},
                                  {"lag", nullptr},
                                  {"confirmed", false}});
    }
  }
  const auto is_listed = [&](std::string_view name) {
    return std::ranges::any_of(rows, [&](const json::value& row) { return row.at("name") == json::value(name); });
  };
  for (const NodeAnswer& one : answers) {
    if (!one.status || is_member(one) || is_listed(text_in(*one.status, "name"))) continue;
    rows.push_back(json::object{{"id", nullptr},
                                {"name", text_in(*one.status, "name")},
                                {"address", one.address},
                                {"role", text_in(*one.status, "role")},
                                {"voter", nullptr},
                                {"alive", true},
                                {"lag", nullptr},
                                {"confirmed", false}});
  }
  return rows;
}

std::string whose_knowledge(const std::vector<NodeAnswer>& answers) {
  const NodeAnswer* knows = newest(answers);
  if (!knows) return {};
  return fmt::format("shown is what {} knows (term {}, entry {}), not confirmed by a majority",
                     text_in(*knows->status, "name"), number(*knows->status, "term"),
                     number(*knows->status, "applied_index"));
}

std::string why_no_leader(const std::vector<NodeAnswer>& answers) {
  const NodeAnswer* knows = newest(answers);
  if (!knows) {
    std::string waiting, failed;
    for (const NodeAnswer& one : answers) {
      if (one.status) {
        const std::string why(text_in(*one.status, "waits_for"));
        waiting += fmt::format("{}{}{}{}", waiting.empty() ? "" : "; ", text_in(*one.status, "name"),
                               why.empty() ? " waits for it" : ": ", why);
      } else {
        failed += (failed.empty() ? "" : "; ") + one.status.error().message;
      }
    }
    if (answers.empty()) return "no endpoints";
    // A Java controller does not have our requests either, which that error already says.
    if (waiting.empty() && !answers.back().status && answers.back().status.error().code != Errc::unimplemented)
      failed += ": " + advice_on_failed(answers.back());
    if (waiting.empty()) return "no controller answers: " + failed;
    return fmt::format("no group is formed yet: {}{}{}", waiting, failed.empty() ? "" : "; ", failed);
  }
  const Voters voters = voters_of(answers, *knows->status);
  const std::string counted =
      fmt::format("{} of {} voters answered here ({}), and {} must run and reach each other", voters.answered,
                  voters.all, voters.present.empty() ? "none" : voters.present, voters.needed);
  if (const NodeAnswer* way = way_to_leader(answers)) {
    return fmt::format("{} takes {} for the leader, which does not answer: look at its log; {}",
                       text_in(*way->status, "name"), text_in(*way->status, "leader"), counted);
  }
  std::string next = "those that run do not elect: do they reach each other, and what do their logs say?";
  if (voters.answered < voters.needed) {
    next = voters.silent.empty() ? std::string()
                                 : fmt::format("start {}, with the directories that they had", voters.silent);
    if (!voters.empty.empty())
      next += fmt::format("{}{} run without the directories that they had: bring these back", next.empty() ? "" : "; ",
                          voters.empty);
    if (voters.all - voters.without_data < voters.needed)
      next +=
          "; when a majority of them is gone for good, begin again from one that is left: gantry controller recover";
  }
  return fmt::format("no controller leads: {}; {}", counted, next);
}

Error why_not_done(const std::vector<NodeAnswer>& answers, Error last) {
  if (leader_among(answers) || (last.code != Errc::unavailable && last.code != Errc::timeout)) return last;
  return {last.code, why_no_leader(answers)};
}

std::vector<BrokerOfSet> brokers_of_sets(std::string_view answer) {
  constexpr std::size_t kBrokersMax = 200;
  std::vector<BrokerOfSet> brokers;
  boost::system::error_code error;
  const json::value sets = json::parse(answer, error);
  if (error || !sets.is_array()) return brokers;
  for (const json::value& value : sets.as_array()) {
    const json::object* set = value.if_object();
    const json::value* replicas = set ? set->if_contains("replicas") : nullptr;
    if (!replicas || !replicas->is_array()) continue;
    for (const json::value& one : replicas->as_array()) {
      const json::object* replica = one.if_object();
      const json::value* alive = replica ? replica->if_contains("alive") : nullptr;
      if (!alive || *alive != true || brokers.size() == kBrokersMax) continue;
      const std::int64_t id = number(*replica, "id");
      brokers.push_back({std::string(text_in(*set, "set")), std::string(text_in(*replica, "address")), id,
                         id == number(*set, "master_id")});
    }
  }
  return brokers;
}

void advise_on_sets(std::string_view answer, Findings& findings, std::string_view controller_address) {
  constexpr std::size_t kToldMax = 20;  // of each kind
  boost::system::error_code error;
  const json::value sets = json::parse(answer, error);
  if (error || !sets.is_array()) return;
  std::size_t well = 0, masterless = 0, degraded = 0;
  for (const json::value& value : sets.as_array()) {
    const json::object* set = value.if_object();
    const json::value* replicas = set ? set->if_contains("replicas") : nullptr;
    const json::value* in_sync = set ? set->if_contains("in_sync") : nullptr;
    if (!replicas || !replicas->is_array() || !in_sync || !in_sync->is_array()) continue;
    const controller::SetStatus status = set_status_or_empty(value);
    const auto never_in_sync =
        std::ranges::count_if(status.replicas, [&](const auto& one) { return one.learner || status.superseded(one); });
    const std::size_t all = replicas->as_array().size() - static_cast<std::size_t>(never_in_sync);
    const std::size_t synced = in_sync->as_array().size();
    if (all == 0 || synced == 0) continue;  // it never had a master
    const std::string name(text_in(*set, "set"));
    if (!set->contains("master_id") || set->at("master_id").is_null()) {
      if (++masterless <= kToldMax)
        findings.add(State::failed, "set " + name, "has no master: nothing can be sent to it",
                     fmt::format("start one of its brokers in sync ({}): gantry controller explain {}",
                                 json::serialize(*in_sync), as_shell_word(name)));
    } else if (synced < all) {
      std::string advice = synced == 1
                               ? "with minInSyncReplicas=2 sends to it are refused until another one has caught up"
                               : "one that is not in sync cannot become master";
      if (const std::string absent = controller::absent_broker_advice(status, controller_address); !absent.empty())
        advice += "; " + absent;
      if (++degraded <= kToldMax)
        findings.add(State::warning, "set " + name, fmt::format("{} of {} brokers are in sync", synced, all), advice);
    } else {
      ++well;
    }
  }
  if (masterless + degraded == 0 && well > 0)
    findings.add(State::ok, "replica sets", fmt::format("all {} have a master, and every broker is in sync", well));
  if (const std::size_t left = std::max(masterless, kToldMax) + std::max(degraded, kToldMax) - 2 * kToldMax; left > 0)
    findings.add(State::warning, "replica sets", fmt::format("{} more are not well", left),
                 "see gantry controller sets");
}

void advise_on_group(const std::vector<NodeAnswer>& answers, Findings& findings) {
  std::int64_t committed = 0;
  bool ours = false;
  for (const NodeAnswer& one : answers) {
    if (!one.status) continue;
    ours = true;
    committed = std::max(committed, number(*one.status, "commit_index"));
  }
  for (const NodeAnswer& one : answers) {
    const std::string check = "controller " + one.address;
    if (!one.status) {
      if (one.status.error().code == Errc::unimplemented) continue;  // Java's, which does not say
      findings.add(State::warning, check, one.status.error().message, advice_on_failed(one));
      continue;
    }
    const json::object& status = *one.status;
    if (!is_member(one)) {
      const std::string why(text_in(status, "waits_for"));
      findings.add(State::warning, check, fmt::format("{} takes no part in a group", text_in(status, "name")),
                   why.empty() ? "its log says whom it waits for" : why);
      continue;
    }
    const std::int64_t applied = number(status, "applied_index");
    const std::int64_t behind = committed - std::min(committed, applied);
    const std::string found = fmt::format("{}, {}, term {}, entry {} applied, {} behind", text_in(status, "name"),
                                          text_in(status, "role"), number(status, "term"), applied, behind);
    if (behind > kBehindEntries) {
      findings.add(State::warning, check, found, "it catches up, or its disk or network is too slow: see its log");
    } else {
      findings.add(State::ok, check, found);
    }
  }
  const bool java = std::ranges::any_of(
      answers, [](const NodeAnswer& one) { return !one.status && one.status.error().code == Errc::unimplemented; });
  if (!ours && !java && !answers.empty())
    findings.add(State::failed, "controllers", "none answers", "until then no master that fails is replaced");
  if (!ours) return;
  const NodeAnswer* leader = leader_among(answers);
  if (!leader) {
    findings.add(State::failed, "controllers", why_no_leader(answers), "until then no master that fails is replaced");
    return;
  }
  const Voters voters = voters_of(answers, *leader->status);
  const std::string name(text_in(*leader->status, "name"));
  for (const NodeAnswer& one : answers) {
    if (!is_member(one)) continue;
    const std::string other(text_in(*one.status, "leader"));
    const bool same_term = number(*one.status, "term") == number(*leader->status, "term");
    if (same_term && other != name)
      findings.add(State::warning, "controller " + one.address,
                   fmt::format("takes {} for the leader", other.empty() ? "nobody" : other),
                   "ask again; when it stays so, does it reach " + name + "?");
  }
  if (voters.silent.empty()) {
    findings.add(
        State::ok, "controllers",
        fmt::format("{} leads, all {} voters answer, {} may fail", name, voters.all, voters.all - voters.needed));
  } else if (voters.answered >= voters.needed) {
    const std::size_t left = voters.answered - voters.needed;
    findings.add(State::warning, "controllers",
                 fmt::format("{} leads, {} of {} voters answer; silent here: {}", name, voters.answered, voters.all,
                             voters.silent),
                 left == 0 ? "bring it back now: when one more fails, nobody is elected"
                           : fmt::format("bring it back: {} more may fail", left));
  } else {
    findings.add(State::warning, "controllers",
                 fmt::format("{} leads, but only {} of {} voters answer here; silent: {}", name, voters.answered,
                             voters.all, voters.silent),
                 "they may be cut off from here only: gantry controller members says what the leader hears");
  }
}

}  // namespace gantry::doctor
