#include "rocketmq/name_server_merge.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <map>
#include <string_view>
#include <utility>

#include "base/json_members.h"
#include "base/json_text.h"
#include "rocketmq/proxy_mark.h"
#include "wire/bodies/topic.h"
#include "wire/codes.h"
#include "wire/fastjson.h"

namespace gantry::rocketmq {
namespace {

namespace json = boost::json;

// The parsed body of one name server. It is empty if the name server does not know the topic.
struct Listing {
  std::string name_server;
  json::object body;
  bool has_proxy_mark = false;
};

// One name server's entry for a broker.
struct Claim {
  const Listing* listing = nullptr;
  const json::object* entry = nullptr;
};
using ClaimsByBroker = std::map<std::string, std::vector<Claim>>;

std::int64_t number_member(const json::object& object, std::string_view name) {
  return integer_in(object, name).value_or(0);
}

std::string_view claimed_master(const Claim& claim) {
  const json::value* addresses = claim.entry->if_contains("brokerAddrs");
  return addresses != nullptr && addresses->is_object() ? text_in(addresses->get_object(), "0") : "";
}

// Proxies can be listed in place of name servers. Apache's has no mark, but names its own port as the master's.
bool is_from_proxy(const Claim& claim) {
  if (claim.listing->has_proxy_mark) return true;
  const std::string_view address = claim.listing->name_server;
  return claimed_master(claim).ends_with(address.substr(std::min(address.rfind(':'), address.size())));
}

// `member` is an array or a table of entries that have a brokerName.
ClaimsByBroker claims_in(const std::vector<Listing>& listings, std::string_view member) {
  ClaimsByBroker claims;
  for (const Listing& listing : listings) {
    const auto add = [&](const json::value& value) {
      const json::object* entry = value.if_object();
      if (entry != nullptr) claims[std::string(text_in(*entry, "brokerName"))].push_back({&listing, entry});
    };
    const json::value* entries = listing.body.if_contains(member);
    if (entries == nullptr) continue;
    if (entries->is_array()) std::ranges::for_each(entries->get_array(), add);
    if (!entries->is_object()) continue;
    for (const auto& entry : entries->get_object()) add(entry.value());
  }
  return claims;
}

Claim choose_master(const std::vector<Claim>& claims) {
  return *std::ranges::max_element(claims, {}, [&](const Claim& claim) {
    const std::string_view master = claimed_master(claim);
    return master.empty() ? 0 : std::ranges::count(claims, master, claimed_master);
  });
}

std::map<std::string, Claim> merge_brokers(const std::vector<Listing>& listings, std::string_view member,
                                           MergedResponse& merged) {
  std::map<std::string, Claim> chosen;
  for (const auto& [broker, claims] : claims_in(listings, member)) {
    const Claim best = chosen[broker] = choose_master(claims);
    for (const Listing& listing : listings) {
      const auto differs = [&](std::string how) { merged.disagreements.emplace_back(listing.name_server, how); };
      const auto claim = std::ranges::find(claims, &listing, &Claim::listing);
      if (claim == claims.end()) {
        differs("does not list " + broker);
      } else if (claimed_master(*claim) == claimed_master(best) || is_from_proxy(*claim)) {
        continue;
      } else if (claimed_master(*claim).empty()) {
        differs("lists no master of " + broker);
      } else {
        differs(
            fmt::format("lists {} as the master of {}, not {}", claimed_master(*claim), broker, claimed_master(best)));
        merged.disputed_masters.insert(broker);
      }
    }
  }
  return chosen;
}

json::array merge_queues(const std::vector<Listing>& listings, const std::map<std::string, Claim>& brokers,
                         MergedResponse& merged) {
  json::array all;
  for (const auto& [broker, claims] : claims_in(listings, "queueDatas")) {
    const auto master = brokers.find(broker);
    const Listing* preferred = master == brokers.end() ? nullptr : master->second.listing;
    const auto base = std::ranges::find(claims, preferred, &Claim::listing);
    json::object queues = *(base == claims.end() ? claims.front() : *base).entry;
    for (const Claim& claim : claims) {
      const auto read = std::max(number_member(queues, "readQueueNums"), number_member(*claim.entry, "readQueueNums"));
      const auto perm = number_member(queues, "perm") | (number_member(*claim.entry, "perm") & wire::perm::kRead);
      queues["readQueueNums"] = read;
      queues["perm"] = perm;
    }
    for (const Claim& claim : claims) {
      const auto is_same = [&](const char* name) {
        return number_member(queues, name) == number_member(*claim.entry, name);
      };
      if (!is_same("readQueueNums") || !is_same("writeQueueNums") || !is_same("perm"))
        merged.disagreements.emplace_back(claim.listing->name_server, "lists other queue settings for " + broker);
    }
    all.emplace_back(std::move(queues));
  }
  return all;
}

std::set<std::string> names_in(const json::value* list) {
  std::set<std::string> names;
  if (list == nullptr || !list->is_array()) return names;
  for (const json::value& name : list->get_array()) {
    if (name.is_string()) names.emplace(name.get_string());
  }
  return names;
}

// Adds the members that `into` lacks, down to `depth` levels, and unites lists of names.
void add_missing(json::object& into, const json::object& from, int depth) {  // NOLINT(misc-no-recursion)
  for (const auto& member : from) {
    json::value& value = into[member.key()];
    if (value.is_null()) {
      value = member.value();
    } else if (value.is_object() && member.value().is_object() && depth > 1) {
      add_missing(value.get_object(), member.value().get_object(), depth - 1);
    } else if (value.is_array()) {
      const std::set<std::string> known = names_in(&value);
      for (const std::string& name : names_in(&member.value())) {
        if (!known.contains(name)) value.get_array().emplace_back(name);
      }
    }
  }
}

void note_missing_topics(const std::vector<Listing>& listings, const json::object& body, MergedResponse& merged) {
  const std::set<std::string> all = names_in(body.if_contains("topicList"));
  for (const Listing& listing : listings) {
    const std::set<std::string> listed = names_in(listing.body.if_contains("topicList"));
    for (const std::string& topic : all) {
      if (!listed.contains(topic)) merged.disagreements.emplace_back(listing.name_server, "does not list " + topic);
    }
  }
}

json::object merge_bodies(std::int32_t request_code, const std::vector<Listing>& listings, MergedResponse& merged) {
  json::object body;
  for (const Listing& listing : listings) add_missing(body, listing.body, 2);
  if (request_code == wire::request_code::kGetRouteinfoByTopic) {
    const auto brokers = merge_brokers(listings, "brokerDatas", merged);
    json::array entries;
    for (const auto& [name, claim] : brokers) entries.emplace_back(*claim.entry);
    body["brokerDatas"] = std::move(entries);
    body["queueDatas"] = merge_queues(listings, brokers, merged);
  } else if (request_code == wire::request_code::kGetBrokerClusterInfo) {
    json::object table;
    for (const auto& [name, claim] : merge_brokers(listings, "brokerAddrTable", merged)) table[name] = *claim.entry;
    body["brokerAddrTable"] = std::move(table);
  } else {
    note_missing_topics(listings, body, merged);
  }
  return body;
}

int usefulness(const NameServerResponse& one) {
  if (one.response.code == wire::response_code::kSuccess) return 2;
  return one.response.code == wire::response_code::kTopicNotExist ? 1 : 0;
}

}  // namespace

bool is_mergeable(std::int32_t request_code) {
  switch (request_code) {
    case wire::request_code::kGetRouteinfoByTopic:
    case wire::request_code::kGetBrokerClusterInfo:
    case wire::request_code::kGetAllTopicListFromNameserver:
    case wire::request_code::kGetTopicsByCluster:
    case wire::request_code::kGetSystemTopicListFromNs: return true;
    default: return false;
  }
}

MergedResponse merge_responses(std::int32_t request_code, std::vector<NameServerResponse> responses) {
  MergedResponse merged;
  NameServerResponse& best = *std::ranges::max_element(responses, {}, usefulness);
  const bool are_equal = std::ranges::all_of(responses, [&](const NameServerResponse& one) {
    return one.response.code == best.response.code && one.response.body == best.response.body;
  });
  std::vector<Listing> listings;
  if (!are_equal && best.response.code == wire::response_code::kSuccess && is_mergeable(request_code)) {
    for (const NameServerResponse& one : responses) {
      Result<json::value> body = json::value(json::object());
      if (one.response.code == wire::response_code::kSuccess) body = wire::parse_fastjson(one.response.body);
      if (usefulness(one) > 0 && body && body->is_object()) {
        listings.emplace_back(one.name_server, std::move(body->get_object()),
                              !one.response.fields.get(kProxyMarkField).empty());
      } else {
        merged.unresponsive.insert(one.name_server);
      }
    }
  }
  merged.name_server = best.name_server;
  merged.response = std::move(best.response);
  // If no body can be parsed, the caller's decoder reports why.
  if (std::ranges::any_of(listings, [](const Listing& listing) { return !listing.body.empty(); }))
    merged.response.body = json_text(merge_bodies(request_code, listings, merged));
  return merged;
}

std::string summarize(const std::vector<Disagreement>& disagreements) {
  constexpr std::size_t kShownMax = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(disagreements.size(), kShownMax); ++i) {
    text += fmt::format("{}name server {} {}", i == 0 ? "" : "; ", disagreements[i].name_server,
                        disagreements[i].difference);
  }
  if (disagreements.size() > kShownMax) text += fmt::format("; and {} more", disagreements.size() - kShownMax);
  return text;
}

}  // namespace gantry::rocketmq
