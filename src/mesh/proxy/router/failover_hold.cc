#include "proxy/router/failover_hold.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/responses.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

// An address, which is the other thing that messages wait for, has no space.
std::string hold_key(const std::string& set) { return "set " + set; }

ActiveRequest copy_with_reply(const ActiveRequest& original, remoting::Reply::Send on_response) {
  ActiveRequest copy{{original.command, original.from, {original.command, std::move(on_response)}}, original.session};
  copy.broker = original.broker;
  copy.chosen_broker = original.chosen_broker;
  copy.barred_brokers = original.barred_brokers;
  copy.received_us = original.received_us;
  copy.is_on_broker_port = original.is_on_broker_port;
  copy.is_recorded = copy.is_copied = true;
  return copy;
}

}  // namespace

void FailoverHold::send(ActiveRequest&& request) {
  // With several clusters, only the last attempt shows for which one the send counts.
  if (context_.clusters.all().size() == 1) context_.recorder.record(request, request.broker_name());
  if (!request.chosen_broker) request.chosen_broker = std::make_shared<std::string>();
  auto busy = request.session->keep_busy();
  const auto send = std::make_shared<Send>(std::move(request), std::move(busy));
  if (!send->request.broker && changes_.empty()) return attempt(send);
  const std::string set = set_of(send->request);
  if (changes_.contains(set) || (context_.clusters.master(set) == nullptr && may_hold(set))) return hold(send, set);
  attempt(send);
}

// A send that names no broker is for the only one of its topic.
std::string FailoverHold::set_of(const ActiveRequest& request) const {
  if (request.broker) return *request.broker;
  std::string found;
  context_.clusters.any_broker_of(request.topic(), [&](const Cluster& cluster, const wire::BrokerData& broker) {
    if (cluster.discovery->has_cached_route(request.topic(), broker.broker_name)) found = broker.broker_name;
    return !found.empty();
  });
  return found;
}

std::string FailoverHold::master_of(const std::string& set) const {
  const std::string* address = context_.clusters.master(set);
  return address == nullptr ? std::string() : *address;
}

// Call it when the set cannot take a send.
bool FailoverHold::may_hold(const std::string& set) {
  if (changes_.contains(set)) return true;
  const auto now = Clock::now();
  const auto exempt = exempt_until_.find(set);
  if (exempt == exempt_until_.end() || exempt->second <= now) return context_.clusters.has_slaves(set);
  exempt->second = now + kExemptFor;
  return false;
}

void FailoverHold::hold(const SendPtr& send, const std::string& set) {
  if (!changes_.contains(set)) changes_.emplace(set, Change{.began = Clock::now(), .former_master = master_of(set)});
  alarm_.ring_after(kRepeatInterval);
  send->held_for = set;
  const wire::Command& message = send->request.command;
  context_.held.hold({.waits_for = hold_key(set),
                      .id = unique_id_of(message),
                      .arrived = send->arrived,
                      .is_oneway = message.is_oneway(),
                      .resume = [this, send](bool is_released) {
                        send->has_expired = !is_released;
                        attempt(send);
                      }});
}

void FailoverHold::attempt(const SendPtr& send) {
  *send->request.chosen_broker = send->request.broker_name();
  send->attempted = Clock::now();
  route_(copy_with_reply(send->request, context_.scope.guard([this, send](wire::Command&& response) {
    on_response(send, std::move(response));
  })));
}

void FailoverHold::on_response(const SendPtr& send, wire::Command&& response) {
  ActiveRequest& request = send->request;
  const bool is_oneway = request.command.is_oneway();
  const auto change = is_oneway ? changes_.end() : changes_.find(send->held_for);
  if (change != changes_.end()) change->second.repeating_to.clear();
  const std::string& chosen = *request.chosen_broker;
  const bool is_refused = may_be_master_change(response) && !may_be_stored(response, Clock::now() - send->attempted);
  if (!is_oneway && is_refused && request.session->has_client()) {
    const std::string set = chosen.empty() ? set_of(request) : chosen;
    if (may_hold(set) && !send->has_expired) return hold(send, set);
  }
  const bool is_stored = response.code == wire::response_code::kSuccess;
  const bool ends_change = change != changes_.end() && is_stored && (chosen.empty() || chosen == send->held_for);
  if (ends_change) confirm(send->held_for, change->second);
  const bool was_overloaded = ends_change && !change->second.is_confirmed;
  context_.recorder.record(request, chosen);
  request.reply.send(std::move(response));
  if (ends_change) end(send->held_for, was_overloaded);
}

void FailoverHold::confirm(const std::string& set, Change& change) const {
  const std::string master = master_of(set);
  const Cluster* owner = context_.clusters.owner(set);
  change.is_confirmed = change.is_confirmed || master.empty() || master != change.former_master ||
                        (owner != nullptr && owner->discovery->was_seen_without_master(set));
}

void FailoverHold::check_changes() {
  if (context_.scope.is_cancelled()) return;
  std::vector<std::string> sets;  // A released send can begin or end any change.
  sets.reserve(changes_.size());
  for (const auto& [set, change] : changes_) sets.push_back(set);
  for (const std::string& set : sets) {
    if (changes_.contains(set)) check(set);
  }
  if (!changes_.empty()) alarm_.ring_after(kRepeatInterval);
}

void FailoverHold::check(const std::string& set) {
  Change& change = changes_.at(set);
  confirm(set, change);
  if (Clock::now() - change.began > (change.is_confirmed ? kChangeTimeMax : kConfirmedWithin)) {
    if (log_limit_.admit()) {
      spdlog::warn("proxy: sends to broker {} are no longer held, because it {}", set,
                   change.is_confirmed ? "still has no working master" : "refuses them without changing its master");
    }
    return end(set, true);
  }
  const std::string master = master_of(set);
  if (master.empty()) return context_.clusters.refresh([] {});
  if (master == change.repeating_to) return;
  change.repeating_to = master;
  if (context_.held.release_one(hold_key(set))) return;
  change.repeating_to.clear();
  // At most one-way sends are waiting, and no response would show whether the new master takes them.
  if (master != change.former_master) end(set, false);
}

void FailoverHold::end(const std::string& set, bool exempts) {
  const auto now = Clock::now();
  std::erase_if(exempt_until_, [now](const auto& entry) { return entry.second <= now; });
  if (exempts) exempt_until_[set] = now + kExemptFor;
  changes_.erase(set);
  context_.held.release(hold_key(set));
}

}  // namespace gantry::proxy
