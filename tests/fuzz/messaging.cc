// What gRPC clients write: handles, signatures and sends. Also the records of a POP response.
#include "fuzz.h"
#include "messaging/authentication.h"
#include "messaging/delivery.h"
#include "messaging/lite.h"
#include "messaging/publication.h"

namespace messaging = gantry::messaging;
namespace wire = gantry::wire;

namespace {

// An accepted message comes back with its ID and body.
void check_send(std::string_view input) {
  messaging::v2::SendMessageRequest request;
  if (!request.ParseFromArray(input.data(), static_cast<int>(input.size())) || request.messages().empty()) return;
  const auto publication = messaging::publication_of(request, "t", 4'096, 0);
  if (!publication || publication->message_ids.size() > 1) return;
  messaging::v2::Message message;
  FUZZ_CHECK(messaging::convert_record({.body = publication->body, .properties = publication->properties}, message));
  FUZZ_CHECK(message.system_properties().message_id() == publication->message_ids.front());
  FUZZ_CHECK(message.body() == publication->body);
}

void check_pop_response(std::string_view input) {
  wire::Command response;
  for (const char* name : {"popTime", "invisibleTime", "reviveQid", "restNum"}) response.fields.add(name, "1");
  response.body = input;
  response.fields.add("orderCountInfo", input.substr(input.size() - std::min<std::size_t>(input.size(), 32)));
  (void)messaging::decode_lite_popped(response, "b", "t");
  response.fields.set("orderCountInfo", "");
  for (const messaging::Popped& popped :
       messaging::decode_popped(response, "b").value_or(std::vector<messaging::Popped>())) {
    messaging::v2::Message message;
    if (messaging::convert_record(popped.record, message))
      FUZZ_CHECK(message.ParseFromString(message.SerializeAsString()));
  }
}

}  // namespace

FUZZ_TARGET(input) {
  if (const auto receipt = messaging::decode_receipt(input)) {
    FUZZ_CHECK(receipt->expires_ms() >= 0);
    FUZZ_CHECK(messaging::decode_receipt(messaging::encode_receipt(*receipt)).value() == *receipt);
  }
  if (const auto id = messaging::decode_transaction_id(input))
    FUZZ_CHECK(messaging::decode_transaction_id(messaging::encode_transaction_id(*id)).value() == *id);
  (void)messaging::broker_of_recall_handle(input);
  FUZZ_CHECK(!messaging::authenticate(input, "20260101T000000Z", {{"user", "secret"}}));
  check_send(input);
  check_pop_response(input);
}
