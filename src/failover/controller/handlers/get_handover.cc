// Our own request 19022, for `gantry controller elect --wait` and `drain`: the step that a set's handover has reached,
// or null if none is in progress, and the latest failed request to each broker.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "controller/elections/handovers.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"

namespace gantry::controller {

void handle_get_handover(ControllerContext& controller, remoting::Request&& request) {
  namespace json = boost::json;
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  std::string broker_name;
  try {
    broker_name = json::parse(request.command.body).at("set").as_string();
  } catch (const std::exception&) {
    return refuse(request.reply, {Errc::invalid_argument, "expected a JSON object with set"});
  }
  json::object result{{"step", nullptr}};
  json::array problems;
  if (const auto progress = controller.handovers.progress(broker_name)) {
    result["step"] = to_string(progress->step);
    result["blocked"] = json::array(progress->blocked.begin(), progress->blocked.end());
    if (progress->min_in_sync) result["min_in_sync"] = *progress->min_in_sync;
    if (progress->step > Handovers::Step::restore && !progress->not_restored.empty())
      result["not_restored"] = progress->not_restored;
    for (const auto& [id, problem] : progress->problems)
      problems.push_back(json::object{{"broker_id", id}, {"problem", problem}});
  }
  result["problems"] = std::move(problems);
  send_body(request.reply, json::serialize(result));
}

}  // namespace gantry::controller
