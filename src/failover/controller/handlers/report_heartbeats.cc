// GANTRY_CONTROLLER_HEARTBEATS (19004): another controller polls the broker heartbeats that this one receives.
#include "controller/forwarding/answers.h"
#include "controller/handlers/handlers.h"
#include "controller/heartbeats/heartbeat_report.h"

namespace gantry::controller {

void handle_report_heartbeats(ControllerContext& controller, remoting::Request&& request) {
  const auto query = decode_heartbeat_query(request.command.body);
  if (!query) return refuse(request.reply, query.error());
  const Replica& replica = controller.replica;
  send_body(request.reply, encode_heartbeat_report(replica.liveness().report(*query, replica.now())));
}

}  // namespace gantry::controller
