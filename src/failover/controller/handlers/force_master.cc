// Our own request 19021, for `gantry controller elect --force`: an unclean election of one broker in one set.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"

namespace gantry::controller {

void handle_force_master(ControllerContext& controller, remoting::Request&& request) {
  namespace json = boost::json;
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  std::string cluster_name, broker_name;
  std::int64_t broker_id = 0;
  try {
    const json::value body = json::parse(request.command.body);
    cluster_name = body.at("cluster").as_string();
    broker_name = body.at("set").as_string();
    broker_id = body.at("broker_id").as_int64();
  } catch (const std::exception&) {
    return refuse(request.reply, {Errc::invalid_argument, "expected a JSON object with cluster, set and broker_id"});
  }
  controller.replica.force_master(
      cluster_name, broker_name, broker_id,
      [reply = std::move(request.reply)](const Result<replication::Applied>& applied) mutable {
        if (!applied) return refuse(reply, applied.error());
        const replication::Outcome& outcome = applied->outcome;
        const bool changed = outcome.verdict == replication::Verdict::success;
        if (!changed && outcome.verdict != replication::Verdict::master_still_exist)
          return reply.send(code_of(outcome.verdict), outcome.remark);
        send_body(reply, json::serialize(json::object{{"changed", changed},
                                                      {"master_id", outcome.master_id.value_or(0)},
                                                      {"master_address", outcome.master_address},
                                                      {"master_epoch", outcome.master_epoch}}));
      });
}

}  // namespace gantry::controller
