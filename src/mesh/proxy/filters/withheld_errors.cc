#include "proxy/filters/withheld_errors.h"

#include "wire/codes.h"
#include "wire/language.h"

namespace gantry::proxy {
namespace {

constexpr std::chrono::seconds kWithheldTime{10};  // The client waits for 3 s.

// An unused Reply responds when it is destroyed, as when the proxy stops. The connection is closed before that.
class WithheldReply {
 public:
  WithheldReply(std::weak_ptr<remoting::Peer> client, remoting::Reply reply)
      : client_(std::move(client)), reply_(std::move(reply)) {}
  WithheldReply(WithheldReply&&) noexcept = default;
  ~WithheldReply() {
    const auto client = client_.lock();
    if (client && reply_.pending()) client->close();
  }

  void send(wire::Command response) { reply_.send(std::move(response)); }

 private:
  std::weak_ptr<remoting::Peer> client_;
  remoting::Reply reply_;
};

}  // namespace

void withhold_errors_from_go(net::Scope& scope, ActiveRequest& request, std::optional<std::int32_t> only) {
  if (wire::language_name(request.command.language) != "GO" || request.command.is_oneway()) return;
  WithheldReply reply(request.from, std::move(request.reply));
  request.reply = remoting::Reply(request.command, [&scope, only, client = std::weak_ptr(request.from),
                                                    reply = std::move(reply)](wire::Command&& response) mutable {
    const auto peer = client.lock();
    const bool is_withheld = only ? response.code == *only : response.code != wire::response_code::kSuccess;
    if (!is_withheld || !peer || !peer->is_open()) return reply.send(std::move(response));
    scope.after(kWithheldTime, [reply = std::move(reply), response = std::move(response)]() mutable {
      reply.send(std::move(response));
    });
  });
}

}  // namespace gantry::proxy
