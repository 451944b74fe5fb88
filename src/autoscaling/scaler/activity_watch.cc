#include "scaler/activity_watch.h"

#include "net/scope.h"
#include "rocketmq/wakeup.h"
#include "scaler/look_budget.h"
#include "triggers/definition.h"

namespace gantry::scaler {

using boost::asio::awaitable;
using std::chrono::milliseconds;
using Outcome = triggers::Arrival;

struct ActivityWatch::Trigger {
  Trigger(boost::asio::io_context& io, std::string key, std::shared_ptr<triggers::Trigger> bound, ActivitySteps steps)
      : key(std::move(key)),
        bound(bound),
        cluster(fmt::format("{}:{}", bound->info().source, triggers::normal_addresses(bound->info().addresses))),
        what(fmt::format("{}/{}{}", bound->info().consumer_group, fmt::join(bound->info().topics, ","),
                         bound->info().subject)),
        steps(steps),
        wakeup(io) {}

  std::string key;
  std::shared_ptr<triggers::Trigger> bound;
  LookBudget::Cluster cluster;
  std::string what;  // that is read for it
  std::function<void(triggers::Trigger&)> before_read;
  std::map<Id, Changed> subscribers;
  ActivitySteps steps;
  rocketmq::Wakeup wakeup;
  bool ended = false;  // its last subscriber has left
};

struct ActivityWatch::State {
  State(boost::asio::io_context& io, std::shared_ptr<triggers::TriggerReader> reader, ActivityWatchConfig config)
      : io(io), reader(std::move(reader)), config(config), looks(config.look_interval, config.looks_per_second_max) {}

  boost::asio::io_context& io;
  std::shared_ptr<triggers::TriggerReader> reader;
  ActivityWatchConfig config;
  std::map<std::string, std::shared_ptr<Trigger>> triggers;
  std::map<Id, std::shared_ptr<Trigger>> by_id;
  LookBudget looks;
  Id last_id = 0;
  net::Scope scope{io};
};

ActivityWatch::ActivityWatch(boost::asio::io_context& io, std::shared_ptr<triggers::TriggerReader> reader,
                             ActivityWatchConfig config)
    : state_(std::make_shared<State>(io, std::move(reader), config)) {}

ActivityWatch::~ActivityWatch() { stop(); }

Result<ActivityWatch::Id> ActivityWatch::subscribe(const std::string& key, std::shared_ptr<triggers::Trigger> bound,
                                                   Changed changed,
                                                   std::function<void(triggers::Trigger&)> before_read) {
  if (state_->scope.is_cancelled()) return fail(Errc::cancelled, "the scaler is stopping");
  auto& trigger = state_->triggers[key];
  if (!trigger) {
    if (state_->triggers.size() > state_->config.triggers_max) {
      state_->triggers.erase(key);
      return fail(Errc::resource_exhausted, "{} triggers are watched already, the most that one scaler serves",
                  state_->config.triggers_max);
    }
    trigger = std::make_shared<Trigger>(state_->io, key, bound,
                                        ActivitySteps(state_->config, state_->reader->reading_max_age(*bound)));
    trigger->before_read = std::move(before_read);
    state_->scope.spawn("the watch of a trigger", [state = state_, trigger] { return watch(state, trigger); });
  }
  const Id id = ++state_->last_id;
  if (trigger->steps.active()) changed(*trigger->steps.active());
  trigger->subscribers.emplace(id, std::move(changed));
  state_->by_id.emplace(id, trigger);
  return id;
}

void ActivityWatch::unsubscribe(Id id) {
  auto found = state_->by_id.find(id);
  if (found == state_->by_id.end()) return;
  auto trigger = found->second;
  state_->by_id.erase(found);
  trigger->subscribers.erase(id);
  if (!trigger->subscribers.empty()) return;
  trigger->ended = true;
  trigger->wakeup.notify();
  state_->triggers.erase(trigger->key);
}

void ActivityWatch::told_inactive(const std::string& key) {
  const auto found = state_->triggers.find(key);
  if (found == state_->triggers.end() || !found->second->steps.told_inactive()) return;
  const auto trigger = found->second;
  trigger->wakeup.notify();
  tell(*trigger);
}

void ActivityWatch::told_active(const std::string& key) {
  if (const auto found = state_->triggers.find(key); found != state_->triggers.end()) found->second->steps.told_active();
}

std::size_t ActivityWatch::triggers() const { return state_->triggers.size(); }

void ActivityWatch::stop() {
  state_->scope.cancel();
  state_->triggers.clear();
  state_->by_id.clear();
}

void ActivityWatch::tell(Trigger& trigger) {
  const bool active = trigger.steps.active().value_or(false);
  const auto subscribers = trigger.subscribers;  // one may unsubscribe while it is told
  for (const auto& [id, changed] : subscribers) {
    if (trigger.subscribers.contains(id)) changed(active);
  }
}

awaitable<void> ActivityWatch::pause_until_look(std::shared_ptr<State> state, std::shared_ptr<Trigger> trigger) {
  const LookBudget::Cluster& at = trigger->cluster;
  state->looks.begin(at, trigger->what);
  const milliseconds pause = state->looks.until_next(at, trigger->what, LookBudget::Clock::now());
  co_await trigger->wakeup.wait(pause);
  trigger->steps.looked(state->looks.interval(at));
  state->looks.end(at, trigger->what);
}

awaitable<void> ActivityWatch::watch(std::shared_ptr<State> state, std::shared_ptr<Trigger> trigger) {
  using Step = ActivitySteps::Step;
  ActivitySteps& steps = trigger->steps;
  const auto is_over = [&] { return trigger->ended || state->scope.is_cancelled(); };
  while (!is_over()) {
    const std::uint64_t turn = steps.turn();
    const Step step = steps.step();
    if (step == Step::read) {
      if (trigger->before_read) trigger->before_read(*trigger->bound);
      const auto read = co_await trigger->bound->read(steps.max_age());
      if (is_over() || turn != steps.turn()) continue;
      if (steps.was_read(read ? read->value.active : std::nullopt)) tell(*trigger);
    } else if (step == Step::pause) {
      co_await trigger->wakeup.wait(steps.pause());
      if (turn == steps.turn()) steps.paused();
    } else if (step == Step::wait) {
      const Outcome outcome = co_await trigger->bound->wait_for_arrival(state->config.poll_time);
      if (turn == steps.turn()) steps.waited(outcome);
    } else {
      co_await pause_until_look(state, trigger);
    }
  }
}

}  // namespace gantry::scaler
