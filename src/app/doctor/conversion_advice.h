// Turns the check of a conversion (pull_via_pop/conversion_check.h) into findings, and adds what does not stop one.
// doctor/pull_via_pop_doctor.h collects the facts.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "doctor/findings.h"
#include "pull_via_pop/conversion_check.h"
#include "wire/bodies/consumer.h"

namespace gantry::doctor {

// Adds a failure if there is an objection. Returns whether there is.
bool add_objection(const std::string& check, const std::optional<pull_via_pop::Objection>& objection,
                   Findings& findings);

// The broker's POP and reset modes.
void advise_on_pop_modes(const pull_via_pop::BrokerFacts& broker, queueing::DeclaredOrder order, Findings& findings);

// What a consumer is judged by. The proxies' flags are unknown, so the order counts as declared.
struct ConversionTerms {
  queueing::GroupTerms terms{.order = queueing::DeclaredOrder::unordered, .waiver = queueing::Waiver::none};
  std::vector<std::string> name_servers{};
};

// `report` is empty if the client did not describe itself.
void advise_on_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                        const std::optional<wire::ConsumerRunningInfo>& report, const ConversionTerms& terms,
                        Findings& findings);

// For a group on only one broker: warns if one of its clients would stop behind a proxy when a second broker is added.
void advise_on_unnamed_broker(const wire::ConsumerConnection& group, Findings& findings);

// Like advise_on_consumer(), from the heartbeats alone, for a consumer whose report was not requested.
void advise_on_unasked_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                                const std::string& why, const ConversionTerms& terms, Findings& findings);

}  // namespace gantry::doctor
