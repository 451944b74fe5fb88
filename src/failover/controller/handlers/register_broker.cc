// CONTROLLER_REGISTER_BROKER (1003): a broker that has its id says where it is, and is told who the master is.
#include "controller/forwarding/answers.h"
#include "controller/elections/failover_monitor.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

namespace {

// Before 5.1.1, brokers registered by address alone.
void refuse_old_broker(FailoverMonitor& monitor, remoting::Request& request) {
  constexpr std::string_view kReason = "brokerId is missing: this controller needs RocketMQ 5.1.1 or later on brokers";
  const std::string_view name = request.command.fields.get("brokerName").substr(0, replication::kNameBytesMax);
  monitor.warn("old_broker",
               fmt::format("refused to register broker {:?} from {}: {}", name, request.from->address(), kReason));
  request.reply.send(wire::response_code::kControllerInvalidRequest, kReason);
}

}  // namespace

void handle_register_broker(ControllerContext& controller, remoting::Request&& request) {
  if (!request.command.fields.find("brokerId")) return refuse_old_broker(controller.monitor, request);
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  auto header = wire::decode_header<wire::RegisterBrokerToControllerRequestHeader>(request.command.fields);
  if (!header) return request.reply.send(wire::response_code::kControllerInvalidRequest, header.error().message);
  auto& replica = controller.replica;
  replication::RegisterBroker command;
  command.cluster_name = header->cluster_name;
  command.broker_name = header->broker_name;
  command.broker_id = header->broker_id;
  command.address = header->broker_address;
  replica.request(std::move(command),
                  [reply = std::move(request.reply), &monitor = controller.monitor,
                   broker = std::move(*header)](const Result<replication::Applied>& applied) mutable {
                    if (!applied) return refuse(reply, applied.error());
                    const auto& outcome = applied->outcome;
                    if (outcome.verdict == replication::Verdict::broker_need_to_be_registered) {
                      monitor.on_unknown_registration(
                          {broker.cluster_name, broker.broker_name, broker.broker_id, broker.broker_address});
                    } else if (outcome.verdict != replication::Verdict::success) {
                      monitor.warn("registration", "refused to register a broker: " + outcome.remark);
                    }
                    wire::RegisterBrokerToControllerResponseHeader answer;
                    answer.cluster_name = broker.cluster_name;
                    answer.broker_name = broker.broker_name;
                    if (outcome.verdict == replication::Verdict::success && outcome.master_id) {
                      answer.master_broker_id = outcome.master_id;
                      answer.master_address = outcome.master_address;
                      answer.master_epoch = outcome.master_epoch;
                      answer.sync_state_set_epoch = outcome.sync_state_set_epoch;
                    }
                    auto response = response_with(reply, answer, code_of(outcome.verdict), outcome.remark);
                    if (outcome.verdict == replication::Verdict::success) response.body = sync_state_set_body(outcome);
                    reply.send(std::move(response));
                  });
}

}  // namespace gantry::controller
