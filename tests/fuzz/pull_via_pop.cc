// The credentials file, and a POP response: its start offsets on the first line, then its records.
#include "fuzz.h"
#include "pull_via_pop/popped_batch.h"
#include "pull_via_pop/users.h"
#include "wire/headers/pop.h"
#include "wire/message.h"

namespace wire = gantry::wire;
namespace pull_via_pop = gantry::pull_via_pop;

FUZZ_TARGET(input) {
  (void)pull_via_pop::Users::parse(input);

  const std::size_t line_end = input.find('\n');
  wire::PopMessageResponseHeader header;
  header.start_offset_info = input.substr(0, line_end);
  wire::Command response;
  wire::encode_header(header, response.fields);
  response.body = input.substr(line_end + 1);
  auto batch = pull_via_pop::read_popped_batch(response, "g", {"b", 0, "t"});
  if (!batch) return;
  pull_via_pop::renumber(batch->records, 0);
  std::int64_t count = 0;
  const auto check = [&](const wire::MessageView& message) { FUZZ_CHECK(message.queue_offset == count++); };
  FUZZ_CHECK(wire::for_each_message(batch->records, check));
  FUZZ_CHECK(count == std::ssize(batch->receipts));
}
