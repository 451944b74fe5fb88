// Records POP for a group that --pull-via-pop lists and that has no mode yet, unless the group is pulling or fails the
// check (pull_via_pop/conversion_check.h). The consumer's proxy then reads the record, as every other proxy does.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <set>
#include <string>

#include "proxy/filters/registry.h"
#include "pull_via_pop/conversion_check.h"
#include "pull_via_pop/users.h"

namespace gantry::proxy {

// The consumer whose arrival starts the conversion.
struct FirstMember {
  std::string group, client_id;
  std::set<std::string> topics;
  pull_via_pop::Signer signer;
  pull_via_pop::ConsumerFacts facts;
  bool is_converted = false;  // It has virtual offsets, although the brokers have no record.
};

pull_via_pop::Objection group_is_pulling(std::string_view group);

// Empty if the group has a record afterwards. After an error, try again.
boost::asio::awaitable<Result<std::optional<pull_via_pop::Objection>>> convert_first(FilterEnvironment environment,
                                                                                     FilterContext context,
                                                                                     FirstMember member);

}  // namespace gantry::proxy
