#include "proxy/filters/pull_via_pop/consumer_driver.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <iterator>
#include <random>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/protocol/responses.h"
#include "rocketmq/identity.h"
#include "rocketmq/route.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::proxy {
namespace {

constexpr std::chrono::milliseconds kStatusReportTimeout{3'000};

std::string random_consumer_id() {
  std::random_device random;
  return fmt::format("{:08x}{:08x}", random(), random());
}

bool has_slaves(const Clusters& clusters, const pull_via_pop::PopGate::Target& target) {
  return clusters.any_broker_of(target.topic, [&](const Cluster&, const wire::BrokerData& broker) {
    return broker.broker_name == target.broker && broker.broker_addrs.size() > 1;
  });
}

}  // namespace

ConsumerDriver::ConsumerDriver(boost::asio::io_context& io, const Clusters& clusters, FilterContext context,
                               Identity identity, pull_via_pop::Settings settings,
                               std::shared_ptr<const pull_via_pop::QueueStarts> starts)
    : io_(io),
      clusters_(clusters),
      context_(std::move(context)),
      identity_(std::move(identity)),
      consumer_(identity_.group, random_consumer_id(), settings),
      starts_(std::move(starts)),
      alarm_(io, [this] { schedule(); }) {}

std::int64_t ConsumerDriver::committed_offset(const wire::MessageQueue& queue) {
  return consumer_.committed_offset(queue, net::unix_now_ms());
}

// For a group without an offset, a broker responds with 0 while the queue still has its first message.
void ConsumerDriver::query_broker_offset(const wire::MessageQueue& queue, FilterContext::OnResponse on_response) {
  const wire::QueryConsumerOffsetRequestHeader header{identity_.group->name(), queue.topic, queue.queue_id,
                                                      std::nullopt, queue.broker_name};
  call(wire::make_request(wire::request_code::kQueryConsumerOffset, header), queue.broker_name, std::move(on_response));
}

void ConsumerDriver::on_offset_query(const wire::MessageQueue& queue, remoting::Reply reply) {
  schedule();
  auto respond = [this, queue, reply = std::move(reply)](wire::Command&& response) mutable {
    if (response.code != wire::response_code::kSuccess) return reply.send(response.code, response.remark);
    wire::Command offset = reply.response(wire::response_code::kSuccess);
    wire::encode_header(wire::QueryConsumerOffsetResponseHeader{committed_offset(queue)}, offset.fields);
    reply.send(std::move(offset));
  };
  if (consumer_.has_offset(queue)) return respond(wire::make_response({}, wire::response_code::kSuccess));
  query_broker_offset(queue, std::move(respond));
}

void ConsumerDriver::adopt(const wire::MessageQueue& queue, std::int64_t start, remoting::Reply reply) {
  auto respond = [this, queue, reply = std::move(reply)](wire::Command&& response) mutable {
    if (response.code == wire::response_code::kSuccess)
      return reply.send(empty_pull_response(committed_offset(queue), {}));
    const std::string problem =
        fmt::format("cannot set the start of queue {} of topic {}: {}", queue.queue_id, queue.topic, response.remark);
    warn(problem);
    reply.send(wire::response_code::kSystemError, problem);
  };
  // POP starts at the oldest message by itself.
  if (start <= 0) return respond(wire::make_response({}, wire::response_code::kSuccess));
  query_broker_offset(queue, [this, queue, start, respond = std::move(respond)](wire::Command&& response) mutable {
    if (response.code != wire::response_code::kQueryNotFound) return respond(std::move(response));
    start_commits_.push_back({queue, start, std::move(respond)});
    if (start_commits_.size() == 1) commit_next_start();
  });
}

// Apache's broker can lose a group's first commits of a topic if they arrive together. POP would then start at the oldest
// message, so they are sent one at a time.
void ConsumerDriver::commit_next_start() {
  const wire::MessageQueue queue = start_commits_.front().queue;
  const wire::UpdateConsumerOffsetRequestHeader header{identity_.group->name(), queue.topic, queue.queue_id,
                                                       start_commits_.front().offset, queue.broker_name};
  call(wire::make_request(wire::request_code::kUpdateConsumerOffset, header), queue.broker_name,
       [this](wire::Command&& response) {
         auto done = std::move(start_commits_.front().done);
         start_commits_.pop_front();
         if (!start_commits_.empty()) commit_next_start();
         done(std::move(response));
       });
}

void ConsumerDriver::use_client_id(const std::string& client_id) {
  if (client_id.empty() || client_id == client_id_) return;
  client_id_ = client_id;
  consumer_.on_client_id();
}

void ConsumerDriver::on_heartbeat(const std::string& client_id, const wire::ConsumerData& data) {
  use_client_id(client_id);
  consumer_.profile().apply(data);
  schedule();
}

void ConsumerDriver::reclaim(const wire::MessageQueue& queue, pull_via_pop::Position position,
                             FilterContext::OnResponse done) {
  query_broker_offset(queue, [this, queue, position, done = std::move(done)](wire::Command&& response) mutable {
    const auto offset = parse_number<std::int64_t>(response.fields.get("offset"));
    if (response.code == wire::response_code::kSuccess && offset)
      consumer_.reclaim(queue, position, *offset, net::steady_now_ms());
    done(std::move(response));
  });
}

void ConsumerDriver::on_pull(const wire::MessageQueue& queue, wire::PullMessageRequestHeader header,
                             remoting::Reply reply) {
  const pull_via_pop::Position position{header.queue_offset, header.commit_offset};
  if (!consumer_.can_reclaim(queue, position, net::unix_now_ms()))
    return serve_pull(queue, std::move(header), std::move(reply));
  reclaim(queue, position,
          [this, queue, header = std::move(header), reply = std::move(reply)](wire::Command&& response) mutable {
            if (response.code != wire::response_code::kSuccess && response.code != wire::response_code::kQueryNotFound)
              return reply.send(response.code, response.remark);
            if (consumer_.is_closed()) return reply.send(empty_pull_response(header.queue_offset, {}));
            serve_pull(queue, std::move(header), std::move(reply));
          });
}

void ConsumerDriver::serve_pull(const wire::MessageQueue& queue, wire::PullMessageRequestHeader header,
                                remoting::Reply reply) {
  pulls_.emplace(++last_pull_, std::move(reply));
  consumer_.on_pull(last_pull_, queue, std::move(header), net::steady_now_ms());
  schedule();
}

void ConsumerDriver::on_commit(const wire::MessageQueue& queue, std::int64_t offset) {
  const pull_via_pop::Position position{offset, offset};
  if (consumer_.can_reclaim(queue, position, net::unix_now_ms())) reclaim(queue, position, [](wire::Command&&) {});
  consumer_.on_commit(queue, offset, net::steady_now_ms());
  schedule();
}

void ConsumerDriver::on_reset(const wire::MessageQueue& queue, std::int64_t offset) {
  if (!consumer_.on_reset(queue, offset, net::steady_now_ms()))
    warn(fmt::format("this consumer does not read queue {} of topic {}, so it cannot reset its offset", queue.queue_id,
                     queue.topic));
  schedule();
}

void ConsumerDriver::on_refusal(const std::string& reason) {
  identity_.group->on_refusal(reason, !std::exchange(was_refused_, true));
}

void ConsumerDriver::stop_delivering() {
  consumer_.stop_delivering(net::steady_now_ms());
  schedule();
}

void ConsumerDriver::resume_delivering() {
  consumer_.resume_delivering();
  schedule();
}

void ConsumerDriver::close() {
  consumer_.close();
  advance();
}

void ConsumerDriver::on_disconnect() {
  consumer_.on_disconnect();
  advance();
}

// Batches the events of one loop turn. It also keeps a response that arrives inside call() from re-entering advance().
void ConsumerDriver::schedule() {
  if (std::exchange(is_scheduled_, true)) return;
  boost::asio::post(io_, [self = shared_from_this()] {
    self->is_scheduled_ = false;
    self->advance();
  });
}

void ConsumerDriver::advance() {
  pull_via_pop::Actions actions = consumer_.advance(net::steady_now_ms());
  std::ranges::move(actions.responses, std::back_inserter(unsent_));
  actions.wake_at_ms = std::min(actions.wake_at_ms, send_responses());
  for (auto& pop : actions.pops) send_pop(pop.queue, {std::move(pop.command), pop.queue.broker_name});
  for (auto& wait : actions.notifications) {
    call(std::move(wait.command), wait.queue.broker_name, [this, queue = wait.queue](wire::Command&& response) {
      consumer_.on_notification_response(queue, response, net::steady_now_ms());
    });
  }
  for (auto& request : actions.lease_requests) {
    const bool is_batch = request.command.code == wire::request_code::kBatchAckMessage;
    call(std::move(request.command), request.broker, [this, is_batch, id = request.id](wire::Command&& response) {
      if (response.code != wire::response_code::kSuccess && !is_batch)
        warn(fmt::format("cannot acknowledge or renew a message, so it may be delivered again: {}", response.remark));
      consumer_.on_lease_response(id, response, net::steady_now_ms());
    });
  }
  for (auto& request : actions.gate_requests) {
    if (has_slaves(clusters_, request.gate->target())) request.gate->on_slaves_seen();
    call(std::move(request.command), request.gate->target().broker,
         [this, gate = request.gate](wire::Command&& response) {
           consumer_.on_gate_response(*gate, response, net::steady_now_ms());
         });
  }
  for (const auto& gate : actions.count_requests) count_queues(gate);
  for (const std::string& warning : actions.warnings)
    spdlog::warn("proxy: group {}: {:?}", identity_.group->name(), warning);
  if (actions.request_report) report_deadline_ms_ = net::steady_now_ms() + kStatusReportTimeout.count();
  actions.wake_at_ms = std::min(actions.wake_at_ms, advance_report());
  if (actions.wake_at_ms != pull_via_pop::kNever)
    alarm_.ring_at(net::Alarm::Clock::time_point(std::chrono::milliseconds(actions.wake_at_ms)));
}

void ConsumerDriver::send_pop(const wire::MessageQueue& queue, queueing::TimedPop pop) {
  const bool is_pop = pop.request.code == wire::request_code::kPopMessage;  // A retry queue also reads ahead by pulls.
  wire::Command request = is_pop ? clocks_.next_attempt(pop, net::steady_now_ms()) : pop.request;
  call(std::move(request), queue.broker_name,
       [this, queue, is_pop, pop = std::move(pop)](wire::Command&& response) mutable {
         if (is_pop && clocks_.on_response(pop, response, net::steady_now_ms()) && !consumer_.is_closed())
           return send_pop(queue, std::move(pop));
         consumer_.on_pop_response(queue, response, net::steady_now_ms());
       });
}

// One POP can bring more than the client's connection may buffer. Returns when to continue.
std::int64_t ConsumerDriver::send_responses() {
  constexpr std::int64_t kWritableCheckMs = 10;
  for (; !unsent_.empty(); unsent_.pop_front()) {
    if (!context_.client()->is_writable() && !consumer_.is_closed()) return net::steady_now_ms() + kWritableCheckMs;
    respond(std::move(unsent_.front()));
  }
  return pull_via_pop::kNever;
}

void ConsumerDriver::count_queues(const std::shared_ptr<pull_via_pop::PopGate>& gate) {
  wire::Command request = wire::make_request(wire::request_code::kGetRouteinfoByTopic);
  request.fields.add("topic", gate->target().topic);
  context_.call(std::move(request), std::nullopt, [gate](wire::Command&& response) {
    const auto route = rocketmq::decode_route(gate->target().topic, response.body);
    const wire::QueueData* queues = route ? route->find_queues(gate->target().broker) : nullptr;
    if (queues != nullptr) gate->on_queue_count(static_cast<std::size_t>(queues->read_queue_nums));
  });
}

void ConsumerDriver::respond(pull_via_pop::PullResponse&& response) {
  remoting::Reply reply = std::move(pulls_.extract(response.id).mapped());
  if (!response.error.empty()) {
    warn(response.error);
    if (response.is_refusal) on_refusal(response.error);
    return reply.send(response.code, response.error);
  }
  wire::Command command = empty_pull_response(response.next_offset, {});
  command.code = response.code;
  command.body = std::move(response.records);
  reply.send(std::move(command));
}

// Keeps this object alive until `on_response` has run.
void ConsumerDriver::call(wire::Command request, const std::string& broker, FilterContext::OnResponse on_response) {
  if (identity_.signer) wire::sign(request, *identity_.signer);
  context_.call(std::move(request), broker,
                [self = shared_from_this(), on_response = std::move(on_response)](wire::Command&& response) mutable {
                  on_response(std::move(response));
                  self->schedule();
                });
}

// An application that calls pull() itself need not pull the queues that it has queried, and reports no offsets.
std::int64_t ConsumerDriver::offsets_settled_at_ms() {
  return profile().is_push || profile().commits_in_pulls || profile().is_lite ? starts_->settled_at_ms() : 0;
}

// Sends the waiting status request once the client has all offsets, or lets it time out. Returns when to check again.
std::int64_t ConsumerDriver::advance_report() {
  if (!report_deadline_ms_) return pull_via_pop::kNever;
  const std::int64_t now_ms = net::steady_now_ms();
  const std::int64_t settled_at_ms = offsets_settled_at_ms();
  if (const std::int64_t due_ms = std::min(settled_at_ms, *report_deadline_ms_); now_ms < due_ms) return due_ms;
  report_deadline_ms_.reset();
  if (now_ms >= settled_at_ms) {
    request_report();
    return pull_via_pop::kNever;
  }
  consumer_.on_report(fail(Errc::timeout, "the client has not started all of its queues"), now_ms);
  return now_ms;
}

void ConsumerDriver::request_report() {
  request_status_report(*context_.client(), identity_.client_group, client_id_, kStatusReportTimeout,
                        [weak = weak_from_this(), id = client_id_](const StatusReport& report) {
                          const auto self = weak.lock();
                          if (!self) return;
                          self->consumer_.on_report(report, net::steady_now_ms());
                          if (id != self->client_id_) self->consumer_.on_client_id();
                          self->schedule();
                        });
}

void ConsumerDriver::warn(std::string_view problem) {
  if (context_.client()->is_open() && log_limit_.admit())
    spdlog::warn("proxy: {} in group {}: {:?}", context_.client()->address(), identity_.group->name(), problem);
}

}  // namespace gantry::proxy
