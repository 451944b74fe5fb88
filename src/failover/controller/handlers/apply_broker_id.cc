// CONTROLLER_APPLY_BROKER_ID (1013): a new broker takes the id that it was told.
#include "controller/config/config.h"
#include "controller/forwarding/answers.h"
#include "controller/elections/failover_monitor.h"
#include "controller/elections/new_sets.h"
#include "controller/forwarding/forwarder.h"
#include "controller/handlers/handlers.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

namespace {

// A broker waits 3 s for the response. It tries five times in a row and then pauses for 5 s, so holding its requests
// lets it start as soon as the leader's wait is over.
constexpr MonotonicMs kIdRequestHoldMs = 2'000;

void apply_for_id(ControllerContext& controller, remoting::Request request, bool may_hold) {
  if (!controller.replica.leads()) return controller.forwarder.forward(std::move(request));
  auto header = wire::decode_header<wire::ApplyBrokerIdRequestHeader>(request.command.fields);
  if (!header) return request.reply.send(wire::response_code::kControllerInvalidRequest, header.error().message);
  FailoverMonitor& monitor = controller.monitor;
  if (monitor.awaits_import(header->cluster_name, header->broker_name)) {
    const std::string reason = fmt::format(
        "replica set {:?} has running brokers but is unknown here, so a new broker would become a second master; "
        "see docs/failover/controller-migration.md",
        header->broker_name);
    monitor.warn("id_before_import", "refused a broker id: " + reason);
    return request.reply.send(wire::response_code::kControllerInvalidRequest, reason);
  }
  const MonotonicMs wait_ms = controller.config.new_set_wait_ms - controller.replica.led_for_ms();
  if (wait_ms > 0 && !controller.replica.state().find(header->broker_name)) {
    if (may_hold) {
      return controller.after(std::min(wait_ms, kIdRequestHoldMs), [&controller, held = std::move(request)]() mutable {
        apply_for_id(controller, std::move(held), false);
      });
    }
    return refuse(request.reply,
                  {Errc::unavailable, fmt::format("this leader may not have heard yet of running brokers of replica "
                                                  "set {:?}: try again {} ms later",
                                                  header->broker_name, wait_ms)});
  }
  replication::ApplyBrokerId command{header->cluster_name, header->broker_name, header->applied_broker_id,
                                     std::move(header->register_check_code)};
  request_broker_id(
      controller.replica, std::move(command), [&monitor, reply = std::move(request.reply), cluster_name = header->cluster_name,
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

}  // namespace

void handle_apply_broker_id(ControllerContext& controller, remoting::Request&& request) {
  apply_for_id(controller, std::move(request), true);
}

}  // namespace gantry::controller
