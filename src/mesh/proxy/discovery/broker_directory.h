// Where each broker is, by name: what the name servers say of the clusters, asked anew every few seconds and when a name is
// unknown or a broker has gone. A name server that was restarted knows no brokers until they register again, every 30 s: one that it does not
// name is asked itself, and stays or comes back while it answers, for two minutes at most: then it is none of the cluster any more. Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "net/alarm.h"
#include "net/scope.h"
#include "rocketmq/cluster.h"
#include "rocketmq/unlisted_masters.h"
#include "wire/bodies/route.h"

namespace gantry::proxy {

class BrokerDirectory : public std::enable_shared_from_this<BrokerDirectory> {
 public:
  static constexpr std::chrono::milliseconds kEvery{5'000};
  static constexpr std::chrono::milliseconds kAgain{1'000};           // when no name server has answered
  static constexpr std::chrono::milliseconds kNotBefore{200};         // after the last answer, however many ask
  static constexpr std::chrono::milliseconds kBrokerPatience{1'000};  // that a broker may take
  static constexpr std::chrono::milliseconds kMissedPatience{200};  // that one may which was down before: clients wait

  // on_answer: after each answer of the name servers, or none, and before who waits for it is told.
  // away_after: as in Config.
  BrokerDirectory(std::shared_ptr<rocketmq::Cluster> cluster, std::function<void()> on_answer,
                  std::chrono::milliseconds away_after);

  void start();
  void stop();  // Wakes the callers of refresh(). A lookup in flight keeps the directory alive, but runs no callback.

  // One that is restarted is not known for a while, and stays this cluster's: another may have one of that name.
  bool claims(std::string_view broker) const { return brokers_.contains(broker) || missed_.contains(broker); }
  using Brokers = std::map<std::string, wire::BrokerData, std::less<>>;  // by name
  const Brokers& brokers() const { return brokers_; }
  bool misses_some() const { return !missed_.empty(); }
  std::vector<std::string> missed_names() const;
  // It is known of old and answers, and the name servers did not name it last.
  bool is_unnamed(std::string_view broker) const { return unnamed_.contains(broker); }
  // Before start(): the cluster had other name servers, and mostly the same brokers. They count until the new ones name others.
  void inherit(const BrokerDirectory& former);
  // Whether the name servers' last answer was one.
  bool answered() const { return answered_; }
  bool was_asked() const { return was_asked_; }  // with whatever outcome
  bool is_silent() const { return was_asked_ && !answered_; }
  bool is_away() const { return is_silent() && std::chrono::steady_clock::now() - heard_at_ > away_after_; }
  // A name server that is this proxy itself, or one that asks it, would be asked without end. Whether the request is what was
  // asked here: then it is remembered until an answer comes from elsewhere.
  bool comes_back(const wire::Command& request);
  bool leads_back() const { return leads_back_; }
  std::uint64_t version() const { return version_; }  // Changes when a broker joins, leaves or moves.
  // Called once the name servers were asked anew; at once when they just were.
  using Done = std::move_only_function<void()>;
  void refresh(Done done);
  // See Discovery. One such lookup is in flight at a time.
  void seek_masters();
  bool was_seen_without_master(std::string_view broker) const { return without_master_.contains(broker); }

 private:
  boost::asio::awaitable<void> ask();
  boost::asio::awaitable<void> look_up_masters();
  // Brokers whose master is known, and is not in what the name servers say now.
  Brokers masters_missing_in(const Brokers& named);
  // unnamed: brokers of before that answer.
  void take(Brokers brokers, Brokers unnamed);
  void end_round(bool answered);
  void tell();

  std::shared_ptr<rocketmq::Cluster> cluster_;
  Brokers brokers_;
  std::uint64_t version_ = 0;
  rocketmq::UnlistedMasters unnamed_;
  bool inherited_ = false;  // they are of others' name servers
  static constexpr std::chrono::minutes kMissedFor{10};
  struct Missed {
    std::chrono::steady_clock::time_point since;
    std::optional<wire::BrokerData> restarts;  // it may: some register only 10 s after they answer. As it was
  };
  std::map<std::string, Missed, std::less<>> missed_;  // by name
  const std::function<void()> on_answer_;
  std::vector<Done> waiting_;
  net::Alarm alarm_;
  const std::chrono::milliseconds away_after_;
  std::chrono::steady_clock::time_point asked_at_, heard_at_ = std::chrono::steady_clock::now();
  const std::string mark_;                       // of the questions from here
  bool came_back_ = false, leads_back_ = false;  // the question that is under way; the last one
  bool asking_ = false, was_asked_ = false, answered_ = false;
  bool is_seeking_ = false;
  std::set<std::string, std::less<>> without_master_;  // at the last seek_masters(), unless a refresh has followed it
  net::Scope scope_{cluster_->io()};
};

}  // namespace gantry::proxy
