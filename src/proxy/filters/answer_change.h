// Lets an answer be changed on its way back to the client. For requests that were counted already: their reply has forgotten when they came.
#pragma once

#include <functional>

#include "base/error.h"
#include "remoting/server.h"

namespace gantry::proxy {

// Of an answer with SUCCESS; others stay as they are. Its error is told instead.
using AnswerChange = std::move_only_function<Result<void>(wire::Command& answer)>;

void change_answer(remoting::Request& request, AnswerChange change);

// Of a question for a group's offset. Java clients before 5 take any refusal for "there is none", and would begin the queue anew.
void tell_offset(remoting::Request& request);

}  // namespace gantry::proxy
