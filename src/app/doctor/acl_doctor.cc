#include "doctor/acl_doctor.h"

#include <fmt/ranges.h>

#include <boost/json/serialize.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/json_members.h"
#include "wire/acl.h"
#include "wire/broker_config.h"
#include "wire/codes.h"
#include "wire/fastjson.h"

namespace gantry::doctor {
namespace {

struct ComparedUser {
  std::string password, kind;
  std::multiset<std::string> policy;  // Its entries.
};
using ComparedUsers = std::map<std::string, ComparedUser>;

// Null for a response without a body.
boost::asio::awaitable<Result<boost::json::value>> read_acl_json(rocketmq::Cluster& cluster, std::string address,
                                                                 wire::Command request) {
  const auto response = co_await cluster.call_ok(std::move(address), std::move(request));
  if (!response) co_return std::unexpected(response.error());
  if (response->body.empty()) co_return boost::json::value();
  auto parsed = wire::parse_fastjson(response->body, {.values_max = std::size_t{4} << 20});
  if (!parsed) co_return fail(Errc::corrupt, "the response is not JSON");  // Its own error could quote a password.
  co_return parsed;
}

void add_policies(const boost::json::value& acls, ComparedUsers& users) {
  constexpr std::string_view kPrefix = "User:";
  if (!acls.is_array()) return;
  for (const boost::json::value& acl : acls.get_array()) {
    const std::string subject(text_in(acl, "subject"));
    const auto user = subject.starts_with(kPrefix) ? users.find(subject.substr(kPrefix.size())) : users.end();
    if (user == users.end()) continue;
    for (const boost::json::value& policy : items_in(acl, "policies")) {
      for (const boost::json::value& entry : items_in(policy, "entries")) {
        std::set<std::string> items;
        for (const std::string_view list : {"actions", "sourceIps"}) {
          for (const boost::json::value& item : items_in(entry, list)) items.insert(boost::json::serialize(item));
        }
        user->second.policy.insert(fmt::format("{} {} {} {}", text_in(policy, "policyType"), text_in(entry, "resource"),
                                               text_in(entry, "decision"), fmt::join(items, ",")));
      }
    }
  }
}

// Empty if the broker stores no users, or does not show its configuration to this user.
boost::asio::awaitable<Result<std::optional<ComparedUsers>>> read_compared_users(rocketmq::Cluster& cluster,
                                                                                 std::string address) {
  namespace code = wire::request_code;
  std::optional<ComparedUsers> users;
  const auto config = co_await cluster.call_ok(address, wire::make_request(code::kGetBrokerConfig));
  if (!config || !wire::BrokerConfig(config->body).stores_users()) co_return users;
  const auto listed = co_await read_acl_json(cluster, address, wire::make_request(code::kAuthListUser));
  if (!listed) co_return std::unexpected(listed.error());
  users.emplace();
  const boost::json::array list = listed->is_array() ? listed->get_array() : boost::json::array();
  for (const boost::json::value& user : list) {
    const std::string name(text_in(user, "username"));
    ComparedUser& compared = (*users)[name];
    compared.kind = fmt::format("{} {}", text_in(user, "userType"), text_in(user, "userStatus"));
    compared.password = text_in(user, "password");
    if (!compared.password.empty()) continue;
    wire::Command request = wire::make_request(code::kAuthGetUser);  // Newer brokers do not list passwords.
    request.fields.add("username", name);
    const auto read = co_await read_acl_json(cluster, address, std::move(request));
    if (!read) co_return std::unexpected(read.error());
    compared.password = text_in(*read, "password");
  }
  if (!wire::BrokerConfig(config->body).stores_policies()) co_return users;
  const auto acls = co_await read_acl_json(cluster, address, wire::make_request(code::kAuthListAcl));
  if (!acls) co_return std::unexpected(acls.error());
  add_policies(*acls, *users);
  co_return users;
}

// One phrase for each user on which the brokers differ.
std::vector<std::string> user_differences(const std::map<std::string, ComparedUsers>& brokers) {
  std::map<std::string, std::pair<std::string, const ComparedUser*>> first_seen;
  for (const auto& [broker, users] : brokers) {
    for (const auto& [name, user] : users) first_seen.try_emplace(name, broker, &user);
  }
  std::vector<std::string> differences;
  for (const auto& [name, first] : first_seen) {
    std::vector<std::string> how;
    for (const auto& [broker, users] : brokers) {
      const auto user = users.find(name);
      if (user == users.end()) {
        how.push_back("is missing on " + broker);
        continue;
      }
      std::vector<std::string_view> parts;
      if (user->second.password != first.second->password) parts.emplace_back("password");
      if (user->second.kind != first.second->kind) parts.emplace_back("type or status");
      if (user->second.policy != first.second->policy) parts.emplace_back("policy");
      if (!parts.empty())
        how.push_back(fmt::format("has another {} on {} than on {}", fmt::join(parts, " and "), broker, first.first));
    }
    if (!how.empty()) differences.push_back(fmt::format("{:?} {}", name, fmt::join(how, " and ")));
  }
  return differences;
}

void report_user_differences(const std::string& check, const std::map<std::string, ComparedUsers>& brokers,
                             Findings& findings) {
  constexpr std::size_t kNamedMax = 100;
  std::vector<std::string> differences = user_differences(brokers);
  if (differences.empty()) {
    return findings.add(
        Findings::State::ok, check,
        fmt::format("{} brokers have the same {} users", brokers.size(), brokers.begin()->second.size()));
  }
  if (const std::size_t count = differences.size(); count > kNamedMax) {
    differences.resize(kNamedMax);
    differences.push_back(fmt::format("{} more users differ", count - kNamedMax));
  }
  findings.add(
      Findings::State::warning, check, fmt::format("{}", fmt::join(differences, "; ")),
      "brokers do not replicate users: copy them with mqadmin copyUser and copyAcl, or delete them everywhere");
}

}  // namespace

boost::asio::awaitable<void> check_users_agree(std::shared_ptr<rocketmq::Cluster> cluster, wire::ClusterInfo info,
                                               Findings& findings) {
  std::map<std::string, std::map<std::string, std::string>> addresses;  // By cluster and replica.
  for (const auto& [name, broker] : info.broker_addr_table) {
    for (const auto& [id, address] : broker.broker_addrs)
      addresses[broker.cluster][id == 0 ? name : fmt::format("{} slave {}", name, id)] = address;
  }
  for (const auto& [name, replicas] : addresses) {
    if (replicas.size() < 2) continue;
    const std::string check = fmt::format("cluster {} users", name);
    std::map<std::string, ComparedUsers> brokers;
    for (const auto& [replica, address] : replicas) {
      auto users = co_await read_compared_users(*cluster, address);
      if (users && *users) brokers.emplace(replica, std::move(**users));
      if (!users)
        findings.add(Findings::State::warning, check,
                     fmt::format("cannot read those of {}: {}", replica, users.error().message),
                     "run gantry doctor with the keys of a super user");
    }
    if (brokers.size() >= 2) report_user_differences(check, brokers, findings);
  }
}

boost::asio::awaitable<void> check_acl(std::shared_ptr<rocketmq::Cluster> cluster, std::string what,
                                       std::string address, Findings& findings) {
  const auto config = co_await cluster->call_ok(address, wire::make_request(wire::request_code::kGetBrokerConfig));
  if (!config) co_return;
  const wire::BrokerConfig acl(config->body);
  if (!acl.stores_users()) co_return;
  std::string check = what + " access control";
  if (acl.authenticates() && (acl.authorizes() || !acl.stores_policies())) {
    findings.add(Findings::State::ok, std::move(check),
                 acl.authorizes() ? "checks users and policies" : "checks users");
    co_return;
  }
  findings.add(Findings::State::warning, std::move(check),
               acl.authenticates() ? "stores policies, but does not check them: every user can use every topic"
                                   : "stores users, but does not check them: anyone who reaches it can use every topic",
               "let clients reach it only through `gantry proxy --acl`, or set authenticationEnabled and "
               "authorizationEnabled on the broker");
}

}  // namespace gantry::doctor
