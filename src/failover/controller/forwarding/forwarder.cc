#include "controller/forwarding/forwarder.h"

#include "controller/forwarding/answers.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {
static_assert(Forwarder::kTimeout > std::chrono::milliseconds(WriteLimits().timeout_ms), "the leader says why first");
constexpr std::string_view kForwarded = "gantryForwarded";  // a field that no RocketMQ client sends
}  // namespace

void Forwarder::forward(remoting::Request request, std::chrono::milliseconds timeout) {
  const auto address = directory_.address_of(replica_.leadership().leader);
  if (!address || request.command.fields.find(kForwarded)) {
    return refuse(request.reply, {Errc::unavailable, "no controller leads just now; try again"});
  }
  wire::Command command = std::move(request.command);
  command.fields.add(kForwarded, "1");
  command.flag &= ~wire::Command::kOnewayFlag;
  client_.call(*address, std::move(command), timeout,
               [reply = std::move(request.reply), to = *address](Result<wire::Command> answer) mutable {
                 if (!answer) {
                   return refuse(
                       reply, {Errc::timeout, fmt::format("the leader at {} did not answer, the outcome is unknown: {}",
                                                          to, answer.error().message)});
                 }
                 reply.send(std::move(*answer));
               });
}

}  // namespace gantry::controller
