#include "proxy/filters/answer_change.h"

#include <utility>

#include "wire/codes.h"

namespace gantry::proxy {

namespace rc = wire::response_code;

void change_answer(remoting::Request& request, AnswerChange change) {
  request.reply = remoting::Reply(
      request.command, [reply = std::move(request.reply), change = std::move(change)](wire::Command&& answer) mutable {
        if (answer.code == rc::kSuccess) {
          if (auto changed = change(answer); !changed) return reply.fail(changed.error());
        }
        reply.send(std::move(answer));
      });
}

void tell_offset(remoting::Request& request) {
  constexpr std::int32_t kJava5_0_0 = 412;
  if (request.command.language.code != 0 || request.command.version >= kJava5_0_0) return;
  request.reply = remoting::Reply(request.command, [reply = std::move(request.reply)](wire::Command&& answer) mutable {
    const bool is_known = answer.code == rc::kSuccess || answer.code == rc::kQueryNotFound;
    // without the offset that it is to have, the client knows that it knows nothing, and asks again
    reply.send(is_known ? std::move(answer) : reply.response(rc::kSuccess, answer.remark));
  });
}

}  // namespace gantry::proxy
