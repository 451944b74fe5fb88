#include "proxy/protocol/responses.h"

#include <utility>

#include "wire/codes.h"
#include "wire/headers/pull.h"

namespace gantry::proxy {

namespace rc = wire::response_code;

bool is_failure(std::int32_t response_code) {
  switch (response_code) {
    case rc::kSuccess:
    case rc::kFlushDiskTimeout:  // these three: the message is there, only not as safe as was asked for
    case rc::kSlaveNotAvailable:
    case rc::kFlushSlaveTimeout:
    case rc::kTopicNotExist:  // what clients ask before a topic is created
    case rc::kPullNotFound:
    case rc::kPullRetryImmediately:
    case rc::kPullOffsetMoved:
    case rc::kQueryNotFound:
    case rc::kPollingFull:
    case rc::kPollingTimeout: return false;
    default: return true;
  }
}

bool was_not_executed(const Error& error) {
  return error.code == Errc::unavailable || error.code == Errc::resource_exhausted;
}

bool may_be_master_change(const wire::Command& response) {
  switch (response.code) {
    case rc::kServiceNotAvailable:
    case rc::kGoAway: return true;
    case rc::kSystemBusy: return response.remark.starts_with("[REJECTREQUEST]");  // also from an overloaded master
    case rc::kSystemError: return response.remark.starts_with("in-sync replicas not enough");
    default: return false;
  }
}

// Other brokers report too few in-sync replicas before the append. DLedger does so 2.5 s after it, for a missing quorum.
bool may_be_stored(const wire::Command& response, std::chrono::steady_clock::duration took) {
  return response.code == rc::kSystemError && took >= std::chrono::seconds(2);
}

wire::Command transport_failure(std::string_view peer, const Error& error) {
  // A timeout must not become SYSTEM_BUSY, which tells a proxy in front of this one that nothing was stored.
  const bool is_unknown = !was_not_executed(error);
  return wire::make_response({}, is_unknown ? rc::kSystemError : remoting::to_response_code(error.code),
                             fmt::format("the proxy has no answer of the {}{}: {}", peer,
                                         is_unknown ? ", and whether it was done is unknown" : "", error.message));
}

wire::Command empty_pull_response(std::int64_t offset, std::string_view remark) {
  auto response = wire::make_response({}, rc::kPullNotFound, remark);
  wire::encode_header(wire::PullMessageResponseHeader{.next_begin_offset = offset, .max_offset = offset},
                      response.fields);
  return response;
}

Error barred_from(std::string_view broker) {
  return {Errc::permission_denied,
          fmt::format("this user has no permission on broker {}, which lacks the user or its policy", broker)};
}

void respond_with_body(remoting::Reply& reply, Result<std::string> body) {
  if (!body) return reply.fail(body.error());
  auto response = reply.response(rc::kSuccess);
  response.body = std::move(*body);
  reply.send(std::move(response));
}

}  // namespace gantry::proxy
