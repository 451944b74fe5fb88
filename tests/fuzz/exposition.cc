// The text of a scraped endpoint: no input crashes the reader, and a line gives at most one sample.
#include <algorithm>

#include "fuzz.h"
#include "prometheus/text_reader.h"

FUZZ_TARGET(input) {
  const auto samples = gantry::prometheus::read_samples(input, "lag");
  FUZZ_CHECK(!samples || std::ssize(*samples) <= std::ranges::count(input, '\n') + 1);
}
