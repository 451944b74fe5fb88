// The Kafka trigger source: consumer lag, with the options of KEDA's `kafka` trigger. See docs/autoscaling/kafka-trigger.md.
#pragma once

#include "kafka/config/connection_settings.h"
#include "triggers/source.h"

namespace gantry::source_kafka {

triggers::SourceType source_type();

// Every trigger connects with `settings`, whatever servers and credentials it names.
triggers::SourceType source_type_on(kafka::ConnectionSettings settings);

}  // namespace gantry::source_kafka
