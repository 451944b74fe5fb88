// Replacing store hosts keeps valid records valid, and never reads or writes outside malformed ones.
#include <string>

#include "fuzz.h"
#include "proxy/protocol/store_hosts.h"
#include "wire/message.h"

namespace wire = gantry::wire;

FUZZ_TARGET(input) {
  const auto before = wire::for_each_message(input, [](const wire::MessageView&) {});
  for (const bool v6 : {false, true}) {
    const wire::Host host{.address = {192, 0, 2, 1}, .v6 = v6, .port = 8080};
    std::string records(input);
    gantry::proxy::replace_store_hosts(records, host);
    if (before) {
      const auto after = wire::for_each_message(
          records, [&](const wire::MessageView& message) { FUZZ_CHECK(message.store_host == host); });
      FUZZ_CHECK(after && *after == *before);
    }
    wire::Fields fields;
    fields.add("msgId", input);
    gantry::proxy::replace_message_id_hosts(fields, "msgId", host);
  }
}
