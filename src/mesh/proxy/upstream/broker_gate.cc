#include "proxy/upstream/broker_gate.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <ranges>

#include "rocketmq/wakeup.h"
#include "wire/acl.h"
#include "wire/broker_config.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

std::string unchecked_users_text(std::string_view address) {
  return fmt::format(
      "broker {} stores ACL users but does not check them, so any client of this proxy could use every topic and read "
      "all passwords: start the proxy with --acl to check its clients, or with --acl=false to let all of them in",
      address);
}

Error unread_settings(std::string_view address, std::string_view cause) {
  return {Errc::unavailable,
          fmt::format("the proxy cannot read whether broker {} checks its users: {:.200}; --acl=false skips this check",
                      address, cause)};
}

}  // namespace

Result<bool> has_unchecked_users(const Result<wire::Command>& response) {
  namespace codes = wire::response_code;
  if (!response) return std::unexpected(response.error());
  if (response->code == codes::kSuccess) {
    const wire::BrokerConfig settings(response->body);
    return settings.stores_users() && !settings.authenticates();
  }
  // ACL 1.0 denies a request with SYSTEM_ERROR.
  const bool has_failed = response->code == codes::kSystemError && !response->remark.contains("AclException");
  if (has_failed || response->code == codes::kSystemBusy || response->code == codes::kServiceNotAvailable ||
      response->code == codes::kGoAway)
    return fail(Errc::unavailable, "{} (code {})", response->remark, response->code);
  return false;  // It rejects unsigned requests, or it is a proxy.
}

bool is_sensitive_request(std::int32_t code) {
  namespace codes = wire::request_code;
  constexpr std::int32_t kFirstOfAcl1 = 50, kLastOfAcl1 = 54;
  return code == codes::kGetBrokerConfig || code == codes::kUpdateBrokerConfig ||
         (code >= codes::kAuthCreateUser && code <= codes::kAuthListAcl) ||
         (code >= kFirstOfAcl1 && code <= kLastOfAcl1);
}

BrokerGate::BrokerGate(boost::asio::io_context& io, const Clusters& clusters, remoting::Client& client,
                       std::function<void(const Error&)> on_unsafe_start)
    : io_(io), clusters_(clusters), client_(client), on_unsafe_start_(std::move(on_unsafe_start)) {}

void BrokerGate::stop() {
  scope_.cancel();
  alarm_.stop();
  for (Broker& broker : brokers_ | std::views::values) broker.waiters.clear();
}

void BrokerGate::on_brokers_changed() {
  std::set<std::string_view> listed;
  for (const ClusterPtr& cluster : clusters_.all()) {
    for (const auto& [name, data] : cluster->discovery->brokers()) {
      for (const std::string& address : data.broker_addrs | std::views::values) listed.insert(address);
      const std::string* address = broker_address(data, true);
      if (address == nullptr) continue;
      const auto found = brokers_.find(*address);
      Broker& broker = found == brokers_.end() ? add(*address, {cluster->name, name}) : found->second;
      if (broker.name == Name()) broker.name = {cluster->name, name};
      if (broker.is_served) served_.insert(broker.name);
    }
  }
  std::erase_if(brokers_, [&](const auto& entry) {
    return !listed.contains(entry.first) && !entry.second.is_reading && !entry.second.is_awaited();
  });
  end_start_if_decided();
}

BrokerGate::Broker& BrokerGate::broker_at(const std::string& address) {
  if (const auto found = brokers_.find(address); found != brokers_.end()) return found->second;
  Clusters::Location location = clusters_.locate(address);
  return add(address, {std::move(location.cluster), std::move(location.broker)});
}

BrokerGate::Broker& BrokerGate::add(const std::string& address, Name name) {
  Broker& broker = brokers_[address];
  broker.is_served = served_.contains(name);
  broker.name = std::move(name);
  broker.awaited_until = Clock::now() + kWaitMax;
  read_by(broker, Clock::now());
  return broker;
}

bool BrokerGate::refuses(const std::string& address) const {
  const auto found = brokers_.find(address);
  return found != brokers_.end() && found->second.refusal;
}

Result<void> BrokerGate::check(const std::string& address) {
  const Broker& broker = broker_at(address);
  if (broker.is_served) return {};
  return std::unexpected(broker.refusal.value_or(unread_settings(address, "it has not responded yet")));
}

// After a restart, which can change the settings, every client connects again.
Result<void> BrokerGate::on_connecting(const std::string& address) {
  if (Broker& broker = broker_at(address); broker.is_served) read_by(broker, broker.read_at + kSafeInterval);
  return check(address);
}

void BrokerGate::admit(const std::string& address, Resume resume) {
  Broker& broker = broker_at(address);
  if (!broker.is_awaited()) return resume(check(address));
  broker.waiters.push_back(std::move(resume));
}

boost::asio::awaitable<Result<void>> BrokerGate::wait_for_admission(std::string address) {
  if (broker_at(address).is_awaited()) {
    const auto decided = std::make_shared<rocketmq::Wakeup>(io_);
    admit(address, [decided](const Result<void>&) { decided->notify(); });
    co_await decided->wait(rocketmq::kUntilWoken);
  }
  co_return check(address);
}

void BrokerGate::admit_sensitive(const std::string& address, Resume resume) {
  admit(address, [this, address, resume = std::move(resume)](Result<void> admitted) mutable {
    if (!admitted) return resume(std::move(admitted));
    read(address, [address, resume = std::move(resume)](const Result<bool>& is_unchecked) mutable {
      if (!is_unchecked) return resume(std::unexpected(unread_settings(address, is_unchecked.error().message)));
      if (*is_unchecked) return resume(std::unexpected(Error{Errc::permission_denied, unchecked_users_text(address)}));
      resume(Result<void>());
    });
  });
}

void BrokerGate::read_by(Broker& broker, Clock::time_point time) {
  broker.due_at = std::min(broker.due_at, time);
  alarm_.ring_at(broker.due_at);
}

void BrokerGate::on_alarm() {
  const auto now = Clock::now();
  std::vector<std::string> expired;
  for (auto& [address, broker] : brokers_) {
    if (broker.is_awaited() && now >= broker.awaited_until) {
      broker.refusal = unread_settings(address, "it has not responded yet");
      spdlog::warn("proxy: {}", broker.refusal->message);
      expired.push_back(address);
    }
    if (broker.is_awaited()) alarm_.ring_at(broker.awaited_until);
    if (broker.is_reading) continue;
    if (now < broker.due_at) {
      if (broker.due_at != Clock::time_point::max()) alarm_.ring_at(broker.due_at);
      continue;
    }
    broker.is_reading = true;
    broker.read_at = now;
    broker.due_at = Clock::time_point::max();
    read(address, [this, at = address](const Result<bool>&) {
      if (const auto found = brokers_.find(at); found != brokers_.end()) found->second.is_reading = false;
      alarm_.ring_at(Clock::now());
    });
  }
  for (const std::string& address : expired) release(address);
  end_start_if_decided();
}

void BrokerGate::read(const std::string& address, OnRead done) {
  scope_.spawn("a reading of a broker's settings", read_and_store(address, std::move(done)));
}

boost::asio::awaitable<void> BrokerGate::read_and_store(std::string address, OnRead done) {
  wire::Command request = wire::make_request(wire::request_code::kGetBrokerConfig);
  const auto settings = co_await client_.call(address, std::move(request), kReadTimeout);
  Result<bool> is_unchecked = has_unchecked_users(settings);
  if (is_unchecked.value_or(false)) {  // Settings that were copied from a template can name a store that stays empty.
    request = wire::make_request(wire::request_code::kAuthListUser);
    const auto users = co_await client_.call(address, std::move(request), kReadTimeout);
    is_unchecked = !users || users->code != wire::response_code::kSuccess || users->body.contains('{');
  }
  if (scope_.is_cancelled()) co_return;
  store(address, is_unchecked);
  done(is_unchecked);
}

void BrokerGate::store(const std::string& address, const Result<bool>& is_unchecked) {
  const auto found = brokers_.find(address);
  if (found == brokers_.end()) return;
  Broker& broker = found->second;
  if (!is_unchecked) {
    const bool is_first = broker.is_awaited();
    if (!broker.is_served && !broker.is_unchecked)
      broker.refusal = unread_settings(address, is_unchecked.error().message);
    if (is_first) spdlog::warn("proxy: {:?}", broker.refusal->message);
    read_by(broker, Clock::now() + kRetryInterval);
  } else if (*is_unchecked) {
    const std::string text = unchecked_users_text(address);
    if (!broker.is_served) broker.refusal = Error{Errc::unavailable, text};  // Producers then try another broker.
    if (is_starting_) {
      on_unsafe_start_({Errc::invalid_argument, text});
    } else if (!broker.is_unchecked) {
      spdlog::error("proxy: rejects {}, because {}",
                    broker.is_served ? "requests for users, policies and settings" : "a broker's requests", text);
    }
    broker.is_unchecked = true;
    read_by(broker, Clock::now() + kUncheckedInterval);
  } else {
    if (broker.refusal || broker.is_unchecked) spdlog::info("proxy: serves all requests for broker {}", address);
    broker.is_served = true;
    broker.is_unchecked = false;
    broker.refusal.reset();
    if (broker.name != Name()) served_.insert(broker.name);
  }
  release(address);
}

void BrokerGate::release(const std::string& address) {
  const Result<void> verdict = check(address);
  for (Resume& resume : std::exchange(broker_at(address).waiters, {})) resume(verdict);
}

void BrokerGate::end_start_if_decided() {
  if (!is_starting_ || clusters_.any_pending() || knows_unchecked_users()) return;
  const auto all = brokers_ | std::views::values;
  is_starting_ = std::ranges::any_of(all, &Broker::is_awaited) || std::ranges::none_of(all, &Broker::is_served);
}

bool BrokerGate::knows_unchecked_users() const {
  return std::ranges::any_of(brokers_ | std::views::values, &Broker::is_unchecked);
}

std::string BrokerGate::why_not_ready() const {
  if (!is_starting_ || brokers_.empty()) return {};
  for (const Broker& broker : brokers_ | std::views::values) {
    if (broker.refusal) return broker.refusal->message;
  }
  return "reading the brokers' settings";
}

}  // namespace gantry::proxy
