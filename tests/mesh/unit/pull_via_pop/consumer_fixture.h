// One converted consumer, and a broker with a queue of ten messages.
#pragma once

#include <gmock/gmock.h>

#include "pull_via_pop/consumer.h"
#include "pull_via_pop/virtual_offset.h"
#include "unit/pull_via_pop/fake_broker.h"

namespace gantry::pull_via_pop {

inline wire::Command failure(std::int32_t code) {
  wire::Command response;
  response.code = code;
  return response;
}

class ConsumerTest : public testing::Test {
 protected:
  static constexpr std::int64_t kStart = first_virtual_offset(1, false);

  ConsumerTest() {
    wire::ConsumerRunningInfo report;
    report.mq_table[queue_] = {};
    consumer_.on_report(report, 0);
    consumer_.profile().subscriptions["t"] = {"TAG", "a || b", 7};
  }

  void send_pull(std::int64_t offset, std::int64_t version = 7) {
    wire::PullMessageRequestHeader header;
    header.topic = "t";
    header.queue_offset = offset;
    header.max_messages = 2;
    header.sub_version = version;
    header.sys_flag = pull_flags_;
    header.commit_offset = commit_in_pulls_;
    header.suspend_timeout_ms = 15'000;
    consumer_.on_pull(++pulls_, queue_, header, now_);
  }
  Actions pull(std::int64_t offset, std::int64_t version = 7) {
    send_pull(offset, version);
    return pass_gates();
  }
  void pass(const std::vector<GateRequest>& requests) {
    for (const GateRequest& request : requests)
      consumer_.on_gate_response(*request.gate, broker_.handle(request.command, now_), now_);
  }
  Actions pass_gates() {
    Actions actions = consumer_.advance(now_);
    if (actions.gate_requests.empty()) return actions;
    pass(actions.gate_requests);
    return consumer_.advance(now_);
  }
  // The report of a lite pull consumer that has not polled the messages from `unpolled` up to `end`.
  Actions report(std::int64_t unpolled, std::int64_t end) {
    wire::ConsumerRunningInfo info;
    info.properties["autoCommit"] = "false";
    info.mq_table[queue_].cached_msg_min_offset = unpolled;
    info.mq_table[queue_].cached_msg_count = static_cast<int>(end - unpolled);
    consumer_.on_report(info, now_);
    return consumer_.advance(now_);
  }
  // Lets time pass for a client that keeps committing `offset`.
  void wait(std::int64_t duration_ms, std::int64_t offset) {
    for (const std::int64_t end_ms = now_ + duration_ms; now_ < end_ms; now_ += 1'000) settle(commit(offset));
  }
  GroupStats stats() const { return group_->stats(now_); }
  Actions serve(const Actions& actions) {
    consumer_.on_pop_response(actions.pops.at(0).queue, broker_.handle(actions.pops.at(0).command, now_), now_);
    return consumer_.advance(now_);
  }
  Actions commit(std::int64_t offset) {
    consumer_.on_commit(queue_, offset, now_);
    return consumer_.advance(now_);
  }
  Actions settle(const Actions& actions) {
    for (const LeaseRequest& request : actions.lease_requests)
      consumer_.on_lease_response(request.id, broker_.handle(request.command, now_), now_);
    return consumer_.advance(now_);
  }
  const FakeBroker::Message& message(int offset) const { return broker_.queues[0][offset]; }

  wire::MessageQueue queue_{"b", 0, "t"};  // Of the next pull or commit.
  FakeBroker broker_{1, 10};
  std::shared_ptr<Group> group_ = std::make_shared<Group>("g");
  Consumer consumer_{group_, "id", {.concurrency = 10}};
  std::int32_t pull_flags_ = 0;
  std::int64_t commit_in_pulls_ = 0;
  std::int64_t now_ = 100;
  PullId pulls_ = 0;
};

}  // namespace gantry::pull_via_pop
