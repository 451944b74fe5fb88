// One user's ACL 2.0 policy, and the decision that it gives for an address, a resource and an action.
// Rule: org.apache.rocketmq.auth.authorization.chain.AclAuthorizationHandler.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/host.h"

namespace gantry::authorization {

using Actions = std::uint8_t;  // A set of the bits below.
inline constexpr Actions kPub = 1, kSub = 2, kCreate = 4, kUpdate = 8, kDelete = 16, kGet = 32, kList = 64, kAll = 127;

Actions action_named(std::string_view name);  // Zero for an unknown name.

enum class Resource : std::uint8_t {
  topic,
  group,
  cluster,         // Its name is that of the cluster that stores the policy.
  administration,  // No policy grants it: it is for super users.
};

// A permission that a request needs. One of the actions is enough.
struct Need {
  Resource resource = Resource::topic;
  std::string name;
  Actions actions = 0;
  bool is_legacy = false;  // Only brokers before 5.4.0 require it.
  bool is_exact = false;   // Only an entry with exactly this name grants it, and no wildcard.

  bool operator==(const Need&) const = default;
};

std::string to_string(const Need& need);  // "Pub or Sub on Topic:orders"

// An entry of a policy's sourceIps. Like Apache's, a range compares addresses as numbers, so ::/0 includes IPv4.
class AddressRange {
 public:
  static std::optional<AddressRange> parse(std::string_view text);  // An address, or a range in CIDR notation.
  bool contains(const wire::Host& address) const;
  bool operator==(const AddressRange&) const = default;

 private:
  std::array<std::uint8_t, 16> first_{}, last_{};
};

struct PolicyEntry {
  enum class Pattern : std::uint8_t {
    literal,   // Topic:orders
    prefix,    // Topic:orders*
    any_name,  // Topic:*
    any,       // *
  };
  // Empty for a kind of resource that no request names.
  static std::optional<PolicyEntry> of_resource(std::string_view key);

  Pattern pattern = Pattern::any;
  Resource resource = Resource::topic;
  std::string name;
  Actions actions = 0;
  std::optional<std::vector<AddressRange>> sources;  // Empty: every address.
  bool allows = false;

  bool operator==(const PolicyEntry&) const = default;
};

struct Policy {
  std::vector<PolicyEntry> custom;
  std::vector<PolicyEntry> defaults;  // They count only if no custom entry matches.
  std::string cluster;
  bool is_legacy = false;  // From a broker before 5.4.0, which ranks conflicting entries differently.

  bool operator==(const Policy&) const = default;
};

enum class Decision : std::uint8_t { allow, deny, no_match };

// The most specific matching entry decides, and Deny wins a tie. A legacy policy must also allow by its own ranking.
Decision decide(const Policy& policy, const wire::Host& address, const Need& need);

}  // namespace gantry::authorization
