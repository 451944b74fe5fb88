#include "source_kafka/cluster_readings.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace gantry::source_kafka {

namespace asio = boost::asio;

SharedReading ClusterReadings::Entry::result() const {
  if (error) return std::unexpected(*error);
  return last_success;
}

void ClusterReadings::start(const kafka::ConnectionSettings& connection, const triggers::SourceSettings& settings,
                            std::unique_ptr<kafka::ClientMemory::Reservation> while_connecting) {
  while_connecting_ = std::move(while_connecting);
  reading_timeout_ = settings.reading_timeout;
  const kafka::Timeouts timeouts{
      .connect = settings.reading_timeout / 2, .request = settings.request_timeout, .probes = settings.request_timeout};
  auto deliver = [&io = io_, weak = weak_from_this()](std::vector<kafka::LagQuery> queries,
                                                      std::vector<Result<kafka::GroupLag>> results) {
    asio::post(io, [weak, queries = std::move(queries), results = std::move(results)]() mutable {
      const auto self = weak.lock();
      if (!self || !self->worker_) return;
      for (std::size_t i = 0; i < queries.size(); ++i) self->finish(queries[i], std::move(results[i]));
    });
  };
  worker_ = std::make_unique<kafka::LagWorker>(connection, timeouts, std::move(deliver));
}

Result<std::shared_ptr<ClusterReadings::Entry>> ClusterReadings::refresh(const kafka::LagQuery& query,
                                                                         std::chrono::milliseconds max_age) {
  if (!worker_) return fail(Errc::cancelled, "shutting down");
  if (!entries_.contains(query)) {
    if (entries_.size() >= kQueriesMax)
      return fail(Errc::resource_exhausted, "more than {} different triggers read this Kafka cluster", kQueriesMax);
    entries_.emplace(query, std::make_shared<Entry>());
  }
  std::shared_ptr<Entry> entry = entries_.at(query);
  if (!entry->in_flight && !entry->is_fresh(max_age)) {
    entry->in_flight = std::make_shared<asio::steady_timer>(io_, reading_timeout_);
    worker_->submit(query);
  }
  return entry;
}

std::shared_ptr<const TrackedLag> ClusterReadings::poll(const kafka::LagQuery& query,
                                                        std::chrono::milliseconds max_age) {
  const auto entry = refresh(query, max_age);
  return entry ? (*entry)->result().value_or(nullptr) : nullptr;
}

asio::awaitable<SharedReading> ClusterReadings::read(kafka::LagQuery query, std::chrono::milliseconds max_age) {
  const auto found = refresh(query, max_age);
  if (!found) co_return std::unexpected(found.error());
  const std::shared_ptr<Entry>& entry = *found;
  if (!entry->in_flight || entry->is_fresh(max_age)) co_return entry->result();
  const auto now = kafka::Clock::now();
  if (entry->error && entry->error->code == Errc::timeout && now - *entry->finished_at < kRepeatTimeoutFor)
    co_return entry->result();

  const auto in_flight = entry->in_flight;
  boost::system::error_code ignored;
  co_await in_flight->async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  if (entry->in_flight == in_flight)
    co_return fail(Errc::timeout, "no response from Kafka within {} ms", reading_timeout_.count());
  co_return entry->result();
}

void ClusterReadings::finish(const kafka::LagQuery& query, Result<kafka::GroupLag> result) {
  has_finished_a_reading_ = true;
  while_connecting_.reset();
  Entry& entry = *entries_.at(query);
  entry.finished_at = kafka::Clock::now();
  if (result) {
    const bool interrupted = entry.error.has_value();
    TrackedLag tracked = track_commits(entry.last_success.get(), interrupted, std::move(*result), *entry.finished_at);
    tracked.workload = entry.workload;
    if (entry.last_success && query.fresh_members)
      tracked.resize_gap = entry.pauses.update(*entry.last_success, tracked, interrupted);
    tracked.scale_in_gap = entry.pauses.scale_in_gap();
    entry.last_success = std::make_shared<TrackedLag>(std::move(tracked));
    entry.error.reset();
  } else {
    entry.error = result.error();
  }
  std::exchange(entry.in_flight, nullptr)->cancel();
}

void ClusterReadings::set_workload(const kafka::LagQuery& query, const scaling::WorkloadSize& size) {
  if (const auto entry = entries_.find(query); entry != entries_.end()) entry->second->workload = size;
}

bool ClusterReadings::is_reading() const {
  return std::ranges::any_of(entries_, [](const auto& entry) { return entry.second->in_flight != nullptr; });
}

void ClusterReadings::forget_idle() {
  if (worker_) worker_->close_idle();
  const auto limit = kafka::Clock::now() - kIdleAfter;
  std::erase_if(entries_,
                [&](const auto& entry) { return !entry.second->in_flight && entry.second->finished_at < limit; });
}

void ClusterReadings::cancel() {
  if (worker_) worker_->cancel();
}

void ClusterReadings::stop() {
  worker_.reset();
  for (const auto& [query, entry] : entries_) {
    if (entry->in_flight) finish(query, fail(Errc::cancelled, "shutting down"));
  }
}

}  // namespace gantry::source_kafka
