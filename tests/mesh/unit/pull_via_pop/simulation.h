// A seeded simulation of clients, their Consumer state machines and a broker, joined by a faulty network.
// It checks on every step that only processed messages are acknowledged, and that orderly delivery skips nothing.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>

#include "base/parse_number.h"
#include "pull_via_pop/consumer.h"
#include "pull_via_pop/virtual_offset.h"
#include "unit/pull_via_pop/fake_broker.h"

namespace gantry::pull_via_pop {

struct Scenario {
  int clients = 3, threads = 1, queues = 2, messages = 40;  // Messages are per queue.
  std::int64_t work_ms = 40;
  std::int64_t first_message_ms = 0;  // Extra work for message 0 of each queue.
  bool orderly = false;
  bool timer_commits = false;   // Like the lite pull consumer.
  std::int64_t arrival_ms = 0;  // When the messages become visible, all at once.
  std::int64_t faults_until_ms = 0;
  std::int64_t restarts_until_ms = 0;  // Until then, proxies hand their clients over at random times.
  std::int64_t resets_until_ms = 0;    // Until then, connections are reset and proxies killed. The clients live on.
  bool retries = false;                // The topic is the group's retry topic, and every 19th message takes 5 s more.
  std::set<std::int64_t> slow_offsets{};  // These messages of queue 0 take `slow_ms` more.
  std::int64_t slow_ms = 100'000;
  // Up to this much for a pull's response and for a report, so that each can overtake the other.
  std::int64_t client_delay_ms = 0;
  std::int64_t drops_until_ms =
      0;  // Until then, clients drop queues with their unfinished messages, and take them again.
  std::function<void(FakeBroker&)> configure{};
};

class Simulation {
 public:
  static constexpr std::int64_t kInvisibleMs = 9'000;

  Simulation(Scenario scenario, std::uint64_t seed)
      : shares(scenario.clients), scenario_(scenario), random_(seed), broker_(scenario.queues, scenario.messages) {
    broker_.version = wire::kVersion;
    if (scenario.retries) broker_.topic = "%RETRY%g";
    if (scenario.configure) scenario.configure(broker_);
  }

  // Runs until all messages are acknowledged, then checks that closing leaves nothing behind.
  void run() {
    for (int i = 0; i < scenario_.clients; ++i) clients_.push_back(start_client(i));
    publish();
    inject_faults();
    restart_proxies();
    reset_connections();
    drop_queues();
    while (!broker_.is_drained() && now_ < 300'000 && !events_.empty()) step();
    EXPECT_TRUE(broker_.is_drained());
    scenario_.faults_until_ms = scenario_.restarts_until_ms = scenario_.resets_until_ms = scenario_.drops_until_ms = 0;
    for (Client* client : clients_) kill(*client);
    for (Link& link : links_) {
      link.consumer.close();
      advance(link);
    }
    while (!events_.empty()) step();
    for (const Link& link : links_) EXPECT_TRUE(link.crashed || (link.consumer.is_done() && link.pulls.empty()));
  }

  std::vector<int> shares;                 // Messages processed, by client.
  std::vector<std::int64_t> completed_ms;  // When each was.
  std::vector<std::int64_t> started_ms;
  std::size_t most_held = 0;  // Unfinished messages in one client.
  int hand_overs = 0;
  int broker_pulls = 0;
  int renewals = 0, ack_requests = 0;
  std::vector<std::string> warnings;
  int idle_requests = 0;  // To the broker, before the messages arrive.

 private:
  struct Link;
  struct Cursor {
    std::int64_t next = 0;
    PullId pull = 0;
    std::set<std::int64_t> cached;
    int generation = 0;
    std::int64_t committable() const { return cached.empty() ? next : *cached.begin(); }
  };
  struct Task {
    int queue;
    std::int64_t offset, real_offset;
    int generation;
  };
  struct Client {
    int index = 0, busy = 0;
    bool dead = false;
    std::int64_t paused_until_ms = 0;
    Link* link = nullptr;
    std::vector<Cursor> cursors;
    std::deque<Task> tasks;
  };
  struct Link {  // One connection to a proxy.
    Link(Client& owner, std::size_t number)
        : client(owner), consumer(std::make_shared<Group>("g"), std::to_string(number), {kInvisibleMs}) {}
    Client& client;
    Consumer consumer;
    std::map<PullId, int> pulls;
    std::int64_t wake_at_ms = kNever;
    bool crashed = false;
  };
  using Event = std::function<void()>;

  wire::MessageQueue name(int queue) const { return {"b", queue, broker_.topic}; }
  std::int64_t below(std::int64_t bound) { return static_cast<std::int64_t>(random_() % bound); }
  bool fault() { return now_ < scenario_.faults_until_ms && below(25) == 0; }
  std::int64_t latency() { return fault() ? below(2 * kInvisibleMs) : 1 + below(3); }
  std::int64_t client_delay() { return scenario_.client_delay_ms > 0 ? below(scenario_.client_delay_ms) : 0; }
  void after(std::int64_t delay_ms, Event event) { events_.emplace(now_ + delay_ms, std::move(event)); }
  void step() {
    const auto event = events_.extract(events_.begin());
    now_ = event.key();
    event.mapped()();
  }
  void at_client(Client& client, std::int64_t delay_ms, const Event& event) {
    after(delay_ms, [=, this, &client] {
      if (now_ < client.paused_until_ms) return at_client(client, client.paused_until_ms - now_, event);
      if (!client.dead) event();
    });
  }

  // Like Apache's broker, it wakes only the latest waiting request of a queue for each message.
  void publish() {
    for (int queue = 0; queue < scenario_.queues; ++queue) {
      for (FakeBroker::Message& message : broker_.queues[queue]) {
        message.visible_at_ms = scenario_.arrival_ms;
        after(scenario_.arrival_ms, [this, queue] {
          for (const int id : {-1, queue}) {
            if (!waiting_[id].empty()) waiting_[id].extract(std::prev(waiting_[id].end())).mapped()();
          }
        });
      }
    }
  }

  void inject_faults() {
    if (now_ >= scenario_.faults_until_ms) return;
    Client*& client = clients_[below(scenario_.clients)];
    switch (below(4)) {
      case 0:
        kill(*client);
        client = start_client(client->index);
        break;
      case 1: client->paused_until_ms = now_ + below(2 * kInvisibleMs); break;
      case 2: client->link->crashed = true; [[fallthrough]];
      default: disconnect(*client); connect(*client);
    }
    after(below(2'000), [this] { inject_faults(); });
  }

  void reset_connections() {
    if (now_ >= scenario_.resets_until_ms) return;
    Client& client = *clients_[below(scenario_.clients)];
    client.link->crashed = below(3) == 0;
    if (below(3) != 0) disconnect(client);  // Otherwise the proxy does not notice.
    connect(client);
    after(below(4'000), [this] { reset_connections(); });
  }

  // A report can see the new, empty cache before its first pull.
  void drop_queues() {
    if (now_ >= scenario_.drops_until_ms) return;
    Client& client = *clients_[below(scenario_.clients)];
    const auto queue = static_cast<int>(below(scenario_.queues));
    Cursor& cursor = client.cursors[queue];
    cursor = {client.link->consumer.committed_offset(name(queue), now_), 0, {}, cursor.generation + 1};
    std::erase_if(client.tasks, [&](const Task& task) { return task.queue == queue; });
    if (now_ < scenario_.resets_until_ms && below(2) == 0) connect(client);  // The old connection stays open.
    at_client(client, below(3'000), [this, &client, queue] { pull(client, queue); });
    after(3'000 + below(5'000), [this] { drop_queues(); });
  }

  void restart_proxies() {
    if (now_ >= scenario_.restarts_until_ms) return;
    Link& link = *clients_[below(scenario_.clients)]->link;
    link.consumer.stop_delivering(now_);
    advance(link);
    move_when_finished(link);
    after(below(2'000), [this] { restart_proxies(); });
  }
  void move_when_finished(Link& link) {
    if (link.client.dead || link.client.link != &link) return;
    if (link.consumer.holds_messages()) return after(100, [this, &link] { move_when_finished(link); });
    ++hand_overs;
    disconnect(link.client);
    connect(link.client);
  }

  Client* start_client(int index) {
    Client& client = all_clients_.emplace_back();
    client.index = index;
    client.cursors.resize(scenario_.queues);
    for (Cursor& cursor : client.cursors) cursor.next = first_virtual_offset(now_, scenario_.orderly);
    connect(client);
    commit_regularly(client);
    return &client;
  }
  void connect(Client& client) {
    client.link = &links_.emplace_back(client, links_.size());
    for (int queue = 0; queue < scenario_.queues; ++queue) pull(client, queue);
  }
  void disconnect(Client& client) {
    client.link->consumer.on_disconnect();
    advance(*client.link);
  }
  void kill(Client& client) {
    client.dead = true;
    disconnect(client);
  }

  void commit_regularly(Client& client) {
    for (int queue = 0; queue < scenario_.queues; ++queue)
      client.link->consumer.on_commit(name(queue), client.cursors[queue].committable(), now_);
    advance(*client.link);
    at_client(client, 5'000, [this, &client] { commit_regularly(client); });
  }

  void pull(Client& client, int queue) {
    Cursor& cursor = client.cursors[queue];
    wire::PullMessageRequestHeader header;
    header.queue_offset = cursor.next;
    header.commit_offset = cursor.committable();
    header.max_messages = 32;
    header.suspend_timeout_ms = 15'000;
    header.sys_flag = wire::pull_flag::kSuspend | wire::pull_flag::kSubscription |
                      (scenario_.timer_commits ? wire::pull_flag::kLitePull : wire::pull_flag::kCommitOffset);
    cursor.pull = ++pulls_;
    client.link->pulls[cursor.pull] = queue;
    const Position position{cursor.next, cursor.committable()};
    if (client.link->consumer.can_reclaim(name(queue), position, now_))
      client.link->consumer.reclaim(name(queue), position, broker_.committed(queue), now_);
    client.link->consumer.on_pull(cursor.pull, name(queue), header, now_);
    advance(*client.link);
  }

  void receive(Client& client, int queue, const PullResponse& response) {
    Cursor& cursor = client.cursors[queue];
    if (response.id != cursor.pull) return;
    EXPECT_NE(response.code, wire::response_code::kIllegalOperation);
    if (response.error.empty() && !fault()) {  // A lost response makes the client repeat its pull.
      wire::for_each_message(response.records, [&](const wire::MessageView& record) {
        EXPECT_GE(record.queue_offset, cursor.next);
        EXPECT_LT(record.queue_offset, response.next_offset);
        const std::int64_t real = record.physical_offset;
        EXPECT_TRUE(!scenario_.orderly || real == 0 || processed_.contains({queue, real - 1}));
        cursor.cached.insert(record.queue_offset);
        client.tasks.push_back({queue, record.queue_offset, real, cursor.generation});
      }).value();
      cursor.next = response.next_offset;
    }
    most_held = std::max(most_held, client.tasks.size() + client.busy);
    work(client);
    pull(client, queue);
  }

  void work(Client& client) {
    for (; client.busy < scenario_.threads && !client.tasks.empty(); client.tasks.pop_front()) {
      const Task task = client.tasks.front();
      ++client.busy;
      started_ms.push_back(now_);
      std::int64_t extra_ms = task.real_offset == 0 ? scenario_.first_message_ms : 0;
      if (scenario_.retries && task.real_offset % 19 == 0) extra_ms += 5'000;
      if (task.queue == 0 && scenario_.slow_offsets.contains(task.real_offset)) extra_ms += scenario_.slow_ms;
      at_client(client, scenario_.work_ms / 2 + below(scenario_.work_ms) + extra_ms, [this, &client, task] {
        processed_.insert({task.queue, task.real_offset});
        completed_ms.push_back(now_);
        ++shares[client.index];
        Cursor& cursor = client.cursors[task.queue];
        if (cursor.generation == task.generation) cursor.cached.erase(task.offset);
        --client.busy;
        work(client);
      });
    }
  }

  void report(Link& link) {
    wire::ConsumerRunningInfo info;
    info.properties["PROP_THREADPOOL_CORE_SIZE"] = std::to_string(scenario_.threads);
    info.properties["PROP_CONSUME_TYPE"] = scenario_.timer_commits ? wire::kConsumeActively : wire::kConsumePassively;
    info.properties["consumeConcurrentlyMaxSpan"] = "2147483647";
    for (int queue = 0; queue < scenario_.queues; ++queue) {
      const Cursor& cursor = link.client.cursors[queue];
      info.mq_table[name(queue)].cached_msg_count = static_cast<int>(cursor.cached.size());
      info.mq_table[name(queue)].cached_msg_min_offset = cursor.committable();
      if (!cursor.cached.empty()) info.mq_table[name(queue)].cached_msg_max_offset = *cursor.cached.rbegin();
      info.mq_table[name(queue)].commit_offset = cursor.committable();
    }
    after(client_delay(), [this, &link, info] {
      link.consumer.on_report(info, now_);
      advance(link);
    });
  }

  // Either the request or its response can be lost.
  void call(Link& link, const wire::Command& request, const std::function<void(const wire::Command&)>& done) {
    const std::vector<wire::PopReceipt> receipts = acknowledged_by(request);
    for (const wire::PopReceipt& receipt : receipts)
      EXPECT_TRUE(processed_.contains({receipt.queue_id, *receipt.queue_offset}))
          << "acknowledged before it was processed";
    if (!receipts.empty()) ++ack_requests;
    if (request.code == wire::request_code::kChangeMessageInvisibletime) ++renewals;
    if (request.code == wire::request_code::kPullMessage) ++broker_pulls;
    if (now_ < scenario_.arrival_ms) ++idle_requests;
    const std::int64_t poll_ms = parse_number<std::int64_t>(request.fields.get("pollTime")).value_or(0);
    after(latency(), [=, this, &link] { serve(link, request, done, now_ + poll_ms); });
  }
  void serve(Link& link, const wire::Command& request, const std::function<void(const wire::Command&)>& done,
             std::int64_t deadline_ms) {
    wire::Command lost;
    lost.code = wire::response_code::kSystemError;
    const wire::Command response = fault() ? lost : broker_.handle(request, now_);
    const bool is_empty =
        response.code == wire::response_code::kPollingTimeout || response.fields.get("hasMsg") == "false";
    if (is_empty && now_ < deadline_ms) {
      auto& waiting = waiting_[parse_number<int>(request.fields.get("queueId")).value()];
      waiting[++waits_] = [=, this, &link] { serve(link, request, done, deadline_ms); };
      return after(deadline_ms - now_, [&waiting, id = waits_] {
        if (const auto entry = waiting.extract(id)) entry.mapped()();
      });
    }
    after(latency(), [=, this, &link] {
      done(fault() ? lost : response);
      advance(link);
    });
  }

  void advance(Link& link) {
    if (link.crashed) return;
    const Actions actions = link.consumer.advance(now_);
    warnings.insert(warnings.end(), actions.warnings.begin(), actions.warnings.end());
    for (const PullResponse& response : actions.responses) {
      const int queue = link.pulls.at(response.id);
      link.pulls.erase(response.id);
      at_client(link.client, 1 + client_delay(), [=, this, &link] { receive(link.client, queue, response); });
    }
    for (const PopRequest& pop : actions.pops) {
      call(link, pop.command, [this, &link, queue = pop.queue](const wire::Command& response) {
        link.consumer.on_pop_response(queue, response, now_);
      });
    }
    for (const PopRequest& wait : actions.notifications) {
      call(link, wait.command, [this, &link, queue = wait.queue](const wire::Command& response) {
        link.consumer.on_notification_response(queue, response, now_);
      });
    }
    for (const LeaseRequest& request : actions.lease_requests) {
      call(link, request.command, [this, &link, id = request.id](const wire::Command& response) {
        link.consumer.on_lease_response(id, response, now_);
      });
    }
    for (const GateRequest& request : actions.gate_requests) {
      call(link, request.command, [this, &link, gate = request.gate](const wire::Command& response) {
        link.consumer.on_gate_response(*gate, response, now_);
      });
    }
    for (const auto& gate : actions.count_requests) gate->on_queue_count(scenario_.queues);
    if (actions.request_report) at_client(link.client, 2, [this, &link] { report(link); });
    ASSERT_GT(actions.wake_at_ms, now_);
    if (actions.wake_at_ms >= link.wake_at_ms) return;
    link.wake_at_ms = actions.wake_at_ms;
    after(link.wake_at_ms - now_, [this, &link] {
      if (link.wake_at_ms != now_) return;
      link.wake_at_ms = kNever;
      advance(link);
    });
  }

  Scenario scenario_;
  std::mt19937_64 random_;
  FakeBroker broker_;
  std::int64_t now_ = 0;
  PullId pulls_ = 0;
  std::multimap<std::int64_t, Event> events_;
  std::map<int, std::map<std::uint64_t, Event>> waiting_;  // Long polls, by queue and in order of arrival.
  std::uint64_t waits_ = 0;
  std::deque<Client> all_clients_;
  std::deque<Link> links_;
  std::vector<Client*> clients_;
  std::set<std::pair<int, std::int64_t>> processed_;
};

}  // namespace gantry::pull_via_pop
