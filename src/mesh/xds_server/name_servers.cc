#include "xds_server/name_servers.h"

#include <algorithm>
#include <utility>

#include "rocketmq/cluster.h"
#include "rocketmq/new_masters.h"
#include "rocketmq/probe.h"
#include "rocketmq/route.h"
#include "wire/codes.h"
#include "wire/headers/route.h"

namespace gantry::xds_server {
namespace {

Result<Brokers> decode_brokers(const Result<rocketmq::MergedResponse>& merged) {
  if (!merged) return std::unexpected(merged.error());
  const std::string& address = merged->name_server;
  if (merged->response.code != wire::response_code::kSuccess)
    return std::unexpected(rocketmq::error_of_name_server(merged->response, address));
  auto info = wire::decode_body<wire::ClusterInfo>(merged->response.body);
  if (!info) return std::unexpected(in_context(address, info.error()));
  if (info->broker_addr_table.empty()) return fail(Errc::unavailable, "name server {} lists no brokers", address);
  return std::move(info->broker_addr_table);
}

}  // namespace

NameServers::NameServers(boost::asio::io_context& io, std::shared_ptr<net::WatchedTls> tls)
    : io_(io), tls_(std::move(tls)), client_(io, remoting::ClientConfig{.tls = tls_ ? tls_->current() : nullptr}) {}

void NameServers::set_addresses(std::vector<std::string> addresses) {
  std::ranges::sort(addresses);
  if (addresses == addresses_) return;
  addresses_changed_ = true;
  addresses_ = std::move(addresses);
  queries_.emplace(io_, client_, addresses_);
}

void NameServers::query(const wire::Command& request, rocketmq::NameServers::Done done) {
  if (!queries_) return done(fail(Errc::unavailable, "no name server is configured"));
  queries_->query(request, kRequestTimeout, scope_.guard(std::move(done)));
}

void NameServers::probe_all(const std::vector<std::string>& addresses, std::function<void(Responses)> done) {
  if (addresses.empty()) return done({});
  struct Batch {
    Responses responses;
    std::size_t in_flight;
    std::function<void(Responses)> done;
  };
  const auto batch = std::make_shared<Batch>(Batch{Responses(addresses.size()), addresses.size(), std::move(done)});
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    client_.call(addresses[i], rocketmq::probe(), kRequestTimeout,
                 scope_.guard([batch, i](Result<wire::Command> response) {
                   batch->responses[i] = std::move(response);
                   if (--batch->in_flight == 0) batch->done(std::move(batch->responses));
                 }));
  }
}

void NameServers::query_route(const std::string& topic, OnResponse done) {
  const wire::GetRouteInfoRequestHeader header{topic, true};
  query(wire::make_request(wire::request_code::kGetRouteinfoByTopic, header),
        [this, done = std::move(done)](Result<rocketmq::MergedResponse> merged) {
          if (!merged) {
            error_ = merged.error().message;  // Stops further queries until the next refresh.
            return done(std::unexpected(merged.error()));
          }
          const std::int32_t code = merged->response.code;
          if (code != wire::response_code::kSuccess && code != wire::response_code::kTopicNotExist)
            return done(std::unexpected(rocketmq::error_of_name_server(merged->response, merged->name_server)));
          done(std::move(merged->response));
        });
}

void NameServers::refresh(std::function<void()> done) {
  if (tls_) client_.use_tls(tls_->current());
  query(wire::make_request(wire::request_code::kGetBrokerClusterInfo),
        [this, addresses = addresses_, done = std::move(done)](const Result<rocketmq::MergedResponse>& merged) {
          if (addresses != addresses_) return refresh(done);
          disagreements_ = merged ? merged->disagreements : std::vector<rocketmq::Disagreement>();
          auto listed = decode_brokers(merged);
          error_ = listed ? "" : listed.error().message;
          if (!listed) return done();
          update_brokers(std::move(*listed), done);
        });
}

void NameServers::seek_masters(std::function<void(bool)> done) {
  query(wire::make_request(wire::request_code::kGetBrokerClusterInfo),
        [this, addresses = addresses_, done = std::move(done)](const Result<rocketmq::MergedResponse>& merged) {
          const auto listed = decode_brokers(merged);
          done(listed && addresses == addresses_ && rocketmq::adopt_new_masters(brokers_, *listed));
        });
}

std::vector<wire::BrokerData> NameServers::masters_missing_from(const Brokers& listed) const {
  const rocketmq::BrokerListing listing(listed);
  std::vector<wire::BrokerData> missing;
  for (const auto& [name, broker] : brokers_) {
    if (!unregistered_.has_expired(name, Clock::now()) && listing.has_dropped_master(name, broker))
      missing.push_back(broker);
  }
  return missing;
}

void NameServers::update_brokers(Brokers listed, std::function<void()> done) {
  std::vector<wire::BrokerData> missing;
  // Newly configured name servers may belong to other brokers, and the former ones must then go.
  if (!std::exchange(addresses_changed_, false)) missing = masters_missing_from(listed);
  std::vector<std::string> masters;
  masters.reserve(missing.size());
  for (const wire::BrokerData& broker : missing) masters.push_back(*rocketmq::master_of(broker));

  probe_all(masters,
            [this, missing, listed = std::move(listed), done = std::move(done)](const Responses& responses) mutable {
              std::vector<std::string> responding;
              for (std::size_t i = 0; i < missing.size(); ++i) {
                if (!responses[i]) continue;
                const std::string& name = missing[i].broker_name;
                listed[name] = missing[i];
                responding.push_back(name);
              }
              unregistered_.keep_only(responding, Clock::now());
              brokers_ = std::move(listed);
              done();
            });
}

}  // namespace gantry::xds_server
