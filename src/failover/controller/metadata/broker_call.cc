#include "controller/metadata/broker_call.h"

#include <fmt/format.h>

#include <utility>

#include "wire/codes.h"

namespace gantry::controller {

namespace {

struct TaskPool {
  std::size_t count;
  std::size_t at_once;
  std::function<void(std::size_t, TaskDone)> task;
  TaskDone done;
  std::size_t started = 0;
  std::size_t ended = 0;
  bool starting = false;
};

void start_tasks(const std::shared_ptr<TaskPool>& pool) {
  if (std::exchange(pool->starting, true)) return;
  while (pool->started < pool->count && pool->started - pool->ended < pool->at_once) {
    pool->task(pool->started++, [pool] {
      ++pool->ended;
      start_tasks(pool);
    });
  }
  pool->starting = false;
  if (pool->ended == pool->count) pool->done();
}

}  // namespace

void for_each_index(std::size_t count, std::size_t at_once, std::function<void(std::size_t, TaskDone)> task,
                    TaskDone done) {
  start_tasks(std::make_shared<TaskPool>(TaskPool{count, at_once, std::move(task), std::move(done)}));
}

BrokerCall while_alive(BrokerCall call, std::weak_ptr<void> owner) {
  return [call = std::move(call), owner = std::move(owner)](const std::string& address, wire::Command request,
                                                            std::int64_t timeout_ms, BrokerResponse done) {
    call(address, std::move(request), timeout_ms,
         [owner, done = std::move(done)](const Result<wire::Command>& response) {
           if (const auto alive = owner.lock()) done(response);
         });
  };
}

bool succeeded(const Result<wire::Command>& response) {
  return response && response->code == wire::response_code::kSuccess;
}

std::string problem_of(const Result<wire::Command>& response) {
  constexpr std::size_t kRemarkMax = 200;
  if (!response) return response.error().message;
  return fmt::format("it refused with code {}: {:?}{}", response->code, response->remark.substr(0, kRemarkMax),
                     response->code == wire::response_code::kNoPermission
                         ? "; give the controllers a broker user with this permission (--broker-user-file)"
                         : "");
}

}  // namespace gantry::controller
