// Our own requests that make a given broker the master. 19023, for `gantry controller elect --broker-id` and `drain`,
// is a planned switch. 19021, for `elect --force`, skips every check and allows an unclean election.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "controller/elections/planned_switches.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"

namespace gantry::controller {

namespace {

struct MasterChange : PlannedSwitches::Request {
  bool resume = false;  // The client has already requested this switch, and waits for it again.
};

Result<MasterChange> parse_master_change(std::string_view text) {
  try {
    const boost::json::object body = boost::json::parse(text).as_object();
    // A leader that cannot abort must reject the request. It would ignore a flag, so the ID has another name instead.
    const bool abort_on_loss = body.contains("broker_id_unless_loss");
    using Refusal = PlannedSwitches::Refusal;
    const Refusal refusal = body.contains("accepts_unchecked") ? Refusal::known_loss : Refusal::possible_loss;
    MasterChange change{{.cluster_name = std::string(body.at("cluster").as_string()),
                         .broker_name = std::string(body.at("set").as_string()),
                         .successor = body.at(abort_on_loss ? "broker_id_unless_loss" : "broker_id").as_int64(),
                         .patient = true,
                         .refuses = abort_on_loss ? refusal : Refusal::none},
                        body.contains("resume") && body.at("resume").as_bool()};
    if (const boost::json::value* alternatives = body.if_contains("alternatives")) {
      for (const boost::json::value& id : alternatives->as_array()) {
        if (change.alternatives.size() < replication::kMembersMax) change.alternatives.push_back(id.as_int64());
      }
    }
    return change;
  } catch (const std::exception&) {
    return fail(Errc::invalid_argument, "expected a JSON object with cluster, set and broker_id");
  }
}

void report_master(remoting::Reply& reply, const replication::Outcome& outcome, boost::json::object result) {
  const bool changed = outcome.verdict == replication::Verdict::success;
  if (!changed && outcome.verdict != replication::Verdict::master_still_exist)
    return reply.send(code_of(outcome.verdict), outcome.remark);
  result["changed"] = changed;
  result["master_id"] = outcome.master_id.value_or(0);
  result["master_address"] = outcome.master_address;
  result["master_epoch"] = outcome.master_epoch;
  send_body(reply, boost::json::serialize(result));
}

}  // namespace

void handle_force_master(ControllerContext& controller, remoting::Request&& request) {
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  const auto change = parse_master_change(request.command.body);
  if (!change) return refuse(request.reply, change.error());
  controller.replica.force_master(
      change->cluster_name, change->broker_name, change->successor,
      [reply = std::move(request.reply)](const Result<replication::Applied>& applied) mutable {
        if (!applied) return refuse(reply, applied.error());
        report_master(reply, applied->outcome, {});
      });
}

void handle_switch_master(ControllerContext& controller, remoting::Request&& request) {
  if (!controller.replica.leads())
    return controller.forwarder.forward(std::move(request), std::chrono::milliseconds(PlannedSwitches::kResponseMs));
  auto change = parse_master_change(request.command.body);
  if (!change) return refuse(request.reply, change.error());
  auto respond = [reply = std::move(request.reply)](const Result<PlannedSwitches::Switched>& done) mutable {
    if (!done) return refuse(reply, done.error());
    if (!done->losses.empty()) {
      const boost::json::object aborted{{"losses", boost::json::array(done->losses.begin(), done->losses.end())}};
      return send_body(reply, boost::json::serialize(aborted));
    }
    report_master(reply, done->outcome,
                  {{"warnings", boost::json::array(done->warnings.begin(), done->warnings.end())}});
  };
  if (change->resume) return controller.switches.await(change->broker_name, std::move(respond));
  controller.switches.begin(std::move(*change), std::move(respond));
}

}  // namespace gantry::controller
