// CONTROLLER_GET_REPLICA_INFO (1004): who is master of a set. Linearizable, answered by every controller.
#include "controller/forwarding/answers.h"
#include "controller/handlers/handlers.h"
#include "controller/elections/handovers.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

void handle_get_replica_info(ControllerContext& controller, remoting::Request&& request) {
  auto header = wire::decode_header<wire::GetReplicaInfoRequestHeader>(request.command.fields);
  if (!header) return request.reply.send(wire::response_code::kControllerInvalidRequest, header.error().message);
  controller.replica.read([reply = std::move(request.reply), &controller, from = request.from,
                           name = std::move(header->broker_name)](const Result<void>& ready) mutable {
    if (!ready) return refuse(reply, ready.error());
    const std::uint64_t connection = from->id();
    const auto* set = controller.replica.state().find(name);
    const Liveness& liveness = controller.replica.liveness();
    // Such a broker may hold another history of the set. As a slave, it would cut its log to match this master's.
    if (set && liveness.may_be_stranger(*set, connection, from->address(), controller.replica.now())) {
      return reply.send(wire::response_code::kControllerBrokerNeedToBeRegistered,
                        fmt::format("a broker on this host is not a member of {:?} with its ID and address; see "
                                    "docs/failover/controller-migration.md",
                                    name));
    }
    const auto outcome = controller.replica.state().replica_info(name);
    wire::GetReplicaInfoResponseHeader answer;
    if (outcome.verdict == replication::Verdict::success) answer.master_epoch = outcome.master_epoch;
    if (outcome.master_id) {
      answer.master_broker_id = outcome.master_id;
      answer.master_address = outcome.master_address;
    }
    auto response = response_with(reply, answer, code_of(outcome.verdict), outcome.remark);
    if (outcome.verdict == replication::Verdict::success) response.body = sync_state_set_body(outcome);
    const auto broker = controller.handovers.progress(name) ? liveness.identity(connection) : std::nullopt;
    if (!broker || broker->broker_name != name || !controller.handovers.holds(name, broker->broker_id))
      return reply.send(std::move(response));
    controller.handovers.hold(name, [reply = std::move(reply), response = std::move(response)](bool in_turn) mutable {
      if (!in_turn) return refuse(reply, {Errc::unavailable, "the master is changing; try again"});
      reply.send(std::move(response));
    });
  });
}

}  // namespace gantry::controller
