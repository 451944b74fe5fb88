// CONTROLLER_ALTER_SYNC_STATE_SET (1001): a master reports which replicas have all that it acknowledges.
#include "controller/elections/handovers.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

namespace {

Writes::Done respond_with_set(remoting::Reply to_master) {
  return [reply = std::move(to_master)](const Result<replication::Applied>& applied) mutable {
    if (!applied) return refuse(reply, applied.error());
    const auto& outcome = applied->outcome;
    auto response = response_with(reply, wire::AlterSyncStateSetResponseHeader{outcome.sync_state_set_epoch},
                                  code_of(outcome.verdict), outcome.remark);
    if (outcome.verdict == replication::Verdict::success) response.body = sync_state_set_body(outcome);
    reply.send(std::move(response));
  };
}

}  // namespace

void handle_alter_sync_state_set(ControllerContext& controller, remoting::Request&& request) {
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  auto header = wire::decode_header<wire::AlterSyncStateSetRequestHeader>(request.command.fields);
  if (!header) return request.reply.send(wire::response_code::kControllerInvalidRequest, header.error().message);
  auto body = wire::decode_body<wire::SyncStateSet>(request.command.body);
  if (!body) return request.reply.send(wire::response_code::kControllerInvalidRequest, body.error().message);
  replication::AlterSyncStateSet command;
  command.broker_name = std::move(header->broker_name);
  command.master_id = header->master_broker_id;
  command.master_epoch = header->master_epoch;
  command.sync_state_set_epoch = body->sync_state_set_epoch;
  command.sync_state_set = std::move(body->sync_state_set);
  if (auto complete = controller.handovers.complete_first_report(command))
    return controller.replica.write(*std::move(complete), respond_with_set(std::move(request.reply)));
  if (auto first = controller.handovers.replace_placeholder(command))
    controller.replica.request(*std::move(first), [](const Result<replication::Applied>&) {});
  if (!controller.handovers.drops_kept_slaves(command))
    return controller.replica.request(std::move(command), respond_with_set(std::move(request.reply)));
  controller.handovers.check_master_waits(
      command.broker_name, [&replica = controller.replica, command,
                            reply = std::make_shared<remoting::Reply>(std::move(request.reply))](bool waits) {
        if (!waits) return replica.request(command, respond_with_set(std::move(*reply)));
        reply->send(code_of(replication::Verdict::alter_sync_state_set_failed),
                    "the slaves stay in the sync-state set while they connect to their new master");
      });
}

}  // namespace gantry::controller
