// The files of a Kafka client: properties, a JAAS configuration and a keytab. Selecting a principal is idempotent.
#include "base/java_properties.h"
#include "fuzz.h"
#include "kafka/config/jaas_config.h"
#include "kafka/security/kerberos.h"

namespace kafka = gantry::kafka;

FUZZ_TARGET(input) {
  for (const auto& [name, property] : gantry::parse_numbered_properties(input)) {
    FUZZ_CHECK(property.line >= 1 && property.line <= input.size());
    (void)kafka::parse_jaas_config(property.value);
  }
  if (const auto keys = kafka::select_principal(input, "lag")) {
    const auto again = kafka::select_principal(keys->keytab, keys->principal);
    FUZZ_CHECK(again && again->keytab == keys->keytab);
  }
}
