// Our own request 19002: replica sets with their members and the reasons for their masters, for `gantry controller sets`
// and `explain`. Linearizable but for `alive`, which is what this controller's heartbeats say.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"
#include "controller/status/set_json.h"
#include "replication/explanation.h"

namespace gantry::controller {

namespace {

namespace json = boost::json;

constexpr std::size_t kLimitMax = 1'000;  // sets in one answer; the next one asks for those after the last

struct Question {
  std::string after;
  std::string set;  // only this one, with its explanation
  std::size_t limit = kLimitMax;
};

Result<Question> parse(std::string_view body) {
  Question question;
  if (body.empty()) return question;
  boost::system::error_code error;
  const json::value value = json::parse(body, error);
  const json::object* object = error ? nullptr : value.if_object();
  if (!object) return fail(Errc::invalid_argument, "expected a JSON object");
  for (const auto& [name, member] : *object) {
    if (name == "limit" && member.is_int64() && member.get_int64() > 0) {
      question.limit = std::min(kLimitMax, static_cast<std::size_t>(member.get_int64()));
    } else if ((name == "after" || name == "set") && member.is_string()) {
      (name == "after" ? question.after : question.set) = member.get_string();
    } else {
      return fail(Errc::invalid_argument, "expected after, set or limit, got {}", std::string_view(name));
    }
  }
  return question;
}

json::object to_json(const replication::ReplicaSet& set, const Replica& replica) {
  json::array replicas;
  for (const auto& facts : replica.liveness().facts(set, replica.now())) {
    const std::int64_t id = facts.broker_id;
    replicas.push_back({{"id", id},
                        {"address", set.address_of(id)},
                        {"alive", replica.liveness().alive(set.cluster_name, set.broker_name, id, replica.now())},
                        {"epoch", facts.epoch < 0 ? json::value(nullptr) : json::value(facts.epoch)},
                        {"priority", facts.priority},
                        {"learner", replica.is_learner(set, id)},
                        {"fitness", to_string(replica.fitness(set, id).verdict)}});
  }
  json::object object = json_of(set);
  object["replicas"] = std::move(replicas);
  return object;
}

json::array answer(const Question& question, const Replica& replica) {
  json::array all;
  if (!question.set.empty()) {
    if (const auto* set = replica.state().find(question.set)) {
      json::object one = to_json(*set, replica);
      auto lines = replication::explain(*set);
      for (const auto& facts : replica.facts(question.set)) {
        if (!facts.alive) continue;
        if (const Fitness fitness = replica.fitness(*set, facts.broker_id); fitness.is_unfit()) {
          for (const std::string& reason : fitness.reasons)
            lines.push_back(fmt::format("now: broker {} is unfit to be the master: {}", facts.broker_id, reason));
        }
        if (facts.epoch > set->master_epoch && !set->sync_state_set.empty()) {
          lines.push_back(fmt::format("now: broker {} is at epoch {}, above this set's", facts.broker_id, facts.epoch));
        } else if (!set->master_id && !set->stopped_for_switch() && set->in_sync(facts.broker_id)) {
          lines.push_back(fmt::format("now: broker {} is alive and in sync; gantry controller status says why it waits",
                                      facts.broker_id));
        }
        if (replica.rejected_log(question.set)) {
          lines.push_back(fmt::format("now: the log of broker {} ends at offset {}, in epoch {}", facts.broker_id,
                                      facts.max_offset, facts.epoch));
        }
      }
      one.emplace("explanation", json::array(lines.begin(), lines.end()));
      all.push_back(std::move(one));
    }
    return all;
  }
  const auto& sets = replica.state().sets();
  for (auto set = sets.upper_bound(question.after); set != sets.end() && all.size() < question.limit; ++set)
    all.push_back(to_json(set->second, replica));
  return all;
}

}  // namespace

void handle_list_sets(ControllerContext& controller, remoting::Request&& request) {
  auto question = parse(request.command.body);
  if (!question) return refuse(request.reply, question.error());
  // Only the leader knows which brokers are fit, and why an election waits.
  if (!question->set.empty() && !controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  controller.replica.read([reply = std::move(request.reply), &replica = controller.replica,
                           question = std::move(*question)](const Result<void>& ready) mutable {
    if (!ready) return refuse(reply, ready.error());
    send_body(reply, json::serialize(answer(question, replica)));
  });
}

}  // namespace gantry::controller
