// Reads a group's record and terms (queueing/mode_record.h) from its brokers, on behalf of one consumer. A reading also
// repairs the brokers whose copy is missing or older.
//
// A reading is due when the consumer joins. Only for a converted group is one also due now and then.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "net/log_limit.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/mode_follower.h"

namespace gantry::proxy {

class RecordReader {
 public:
  struct Owner {
    std::function<std::shared_ptr<void>()> keep_alive;  // Held while a request is in flight.
    std::function<void()> on_progress;                  // Other brokers have yet to respond.
    std::function<void()> on_end;
  };

  // `follower` gets the records. The references must stay valid while the owner is alive.
  RecordReader(const FilterEnvironment& environment, const FilterContext& context, const std::string& group,
               pull_via_pop::ModeFollower& follower, Owner owner);

  // What the consumer's requests say about the key to sign with, and about the brokers to ask.
  void note_key(const wire::Command& request);
  void note_topic(std::string_view topic);
  void note_broker(const ActiveRequest& pull);
  void note_heartbeat();

  // Returns false if a reading is in flight, or if the proxy lacks the consumer's key.
  bool start();
  void mark_stale() { is_stale_ = is_reading(); }  // The reading in flight may have begun too early.
  void accept_partial_reading();                   // The brokers that have responded suffice for is_read().

  bool is_read() const { return is_read_; }  // A broker has said whether it has a record.
  bool is_reading() const { return queries_ > 0; }
  bool is_stale() const { return is_stale_; }
  bool is_due() const;
  bool is_overdue() const;  // The consumer should wait no longer for the reading in flight.
  std::int64_t ended_ms() const { return ended_ms_; }
  bool has_heartbeat() const { return heartbeat_ms_.has_value(); }

  const queueing::GroupTerms& stored_terms() const { return stored_terms_; }
  const std::set<std::string>& topics() const { return topics_; }
  const pull_via_pop::Signer& signer() const { return signer_; }
  const std::optional<std::string>& key_problem() const { return key_problem_; }

 private:
  static constexpr std::size_t kTopicsMax = 64;  // The brokers of further topics are not asked for the record.

  boost::asio::awaitable<void> query_brokers();
  void query_mode(const std::string& broker);
  void query_terms(const std::string& broker, std::int64_t record);
  void on_record(const std::string& broker, std::int64_t record);
  void on_query_failed(const std::string& broker, const wire::Command& response);
  void end_query();
  void store_declared_order();
  void spread_record();
  void call(
      wire::Command request, const std::string& broker, FilterContext::OnResponse on_response = [](wire::Command&&) {});

  const FilterEnvironment& environment_;
  const FilterContext& context_;
  const std::string& group_;
  pull_via_pop::ModeFollower& follower_;
  const Owner owner_;
  pull_via_pop::Signer signer_;
  std::optional<std::string> key_problem_;
  queueing::GroupTerms stored_terms_;
  std::set<std::string> topics_;
  std::set<std::string> asked_brokers_;                 // In any reading.
  std::map<std::string, std::int64_t> stored_records_;  // By broker, from the reading in flight.
  std::size_t queries_ = 0;                             // Of the reading in flight.
  std::int64_t due_ms_ = 0;                             // Of the next reading.
  std::int64_t overdue_ms_ = 0;                         // Of the reading in flight.
  std::int64_t ended_ms_ = 0;                           // Of the last reading.
  std::optional<std::int64_t> heartbeat_ms_;
  bool is_read_ = false, is_stale_ = false;
  bool is_denied_ = false;  // The last query that has failed.
  net::LogLimit log_limit_{std::chrono::seconds(30)};
};

}  // namespace gantry::proxy
