// Our own request 19024, with which `gantry controller drain` claims or releases the brokers that it clears for a stop.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "controller/elections/drain_claims.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"

namespace gantry::controller {

void handle_claim_drain(ControllerContext& controller, remoting::Request&& request) {
  namespace json = boost::json;
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  DrainClaims::Brokers brokers;
  bool release = false;
  try {
    const json::value body = json::parse(request.command.body);
    release = body.at("release").as_bool();
    for (const json::value& one : body.at("brokers").as_array())
      brokers[std::string(one.at("set").as_string())].insert(one.at("broker_id").as_int64());
  } catch (const std::exception&) {
    return refuse(request.reply, {Errc::invalid_argument, "expected a JSON object with brokers and release"});
  }
  json::value conflict;
  if (release) {
    controller.drains.release(brokers);
  } else if (const auto other = controller.drains.claim(brokers)) {
    conflict = {{"set", other->set}, {"address", other->address}, {"left_ms", other->left_ms}};
  }
  send_body(request.reply, json::serialize(json::object{{"conflict", std::move(conflict)}}));
}

}  // namespace gantry::controller
