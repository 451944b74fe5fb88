// CONTROLLER_APPLY_BROKER_ID (1013): a new broker takes the id that it was told.
#include "controller/forwarding/answers.h"
#include "controller/elections/failover_monitor.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

void handle_apply_broker_id(ControllerContext& controller, remoting::Request&& request) {
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  auto header = wire::decode_header<wire::ApplyBrokerIdRequestHeader>(request.command.fields);
  if (!header) return request.reply.send(wire::response_code::kControllerInvalidRequest, header.error().message);
  FailoverMonitor& monitor = controller.monitor;
  if (monitor.awaits_import(header->cluster_name, header->broker_name)) {
    const std::string reason = fmt::format(
        "replica set {:?} has running brokers but was not imported, so a new broker would become a second master; "
        "see docs/failover/controller-migration.md",
        header->broker_name);
    monitor.warn("id_before_import", "refused a broker id: " + reason);
    return request.reply.send(wire::response_code::kControllerInvalidRequest, reason);
  }
  replication::ApplyBrokerId command{header->cluster_name, header->broker_name, header->applied_broker_id,
                                     std::move(header->register_check_code)};
  controller.replica.request(
      std::move(command), [&monitor, reply = std::move(request.reply), cluster_name = header->cluster_name,
                           name = header->broker_name](const Result<replication::Applied>& applied) mutable {
        if (!applied) return refuse(reply, applied.error());
        if (applied->outcome.changed) monitor.on_broker_id_assigned(name);
        // Losing the race for an id is routine and has another verdict.
        if (applied->outcome.verdict == replication::Verdict::invalid_request)
          monitor.warn("id_refused", "refused a broker id: " + applied->outcome.remark);
        wire::ApplyBrokerIdResponseHeader answer{cluster_name, name};
        reply.send(response_with(reply, answer, code_of(applied->outcome.verdict), applied->outcome.remark));
      });
}

}  // namespace gantry::controller
