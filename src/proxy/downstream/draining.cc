#include "proxy/downstream/draining.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "wire/codes.h"

namespace gantry::proxy {

namespace {

constexpr std::chrono::milliseconds kEvery{100};

}  // namespace

void Draining::begin(std::chrono::milliseconds keep_places, std::function<void()> done) {
  keep_places_ = keep_places;
  if (done) done_ = std::move(done);
  if (!std::exchange(has_begun_, true)) {
    began_ = Clock::now();
    spdlog::info("proxy: takes no new clients, and lets those that are here go {}",
                 keep_places.count() > 0 ? "to the others with their next heartbeat" : "when they have their answers");
  }
  look();
}

void Draining::stop() {
  alarm_.stop();
  done_ = nullptr;
  places_.clear();
}

bool Draining::waits_for_heartbeat(const Session& session) const {
  if (keep_places_.count() == 0 || Clock::now() - began_ >= kHeartbeats) return false;
  const auto& said = session.introduction().heartbeat();
  return said && Session::hears_go_away(*said) && !session.was_sent_away();
}

bool Draining::takes(remoting::Request& request, Session& session) {
  if (keep_places_.count() == 0 || request.command.is_oneway()) return true;
  const bool ends_membership =
      request.command.code == wire::request_code::kUnregisterClient;  // here, where it was begun
  const bool says_all = request.command.code == wire::request_code::kHeartBeat;
  if (waits_for_heartbeat(session) && (ends_membership || !(says_all || session.is_going()))) return true;
  // who has not gone by then, as a proxy before this one that hands on what we say, does when its connection ends
  if (Clock::now() - std::max(began_, session.sent_away_at()) < kGone) session.heard();
  if (Session::hears_go_away(request.command) && !ends_membership) {
    session.send_away(std::move(request));
    return false;
  }
  session.leave_after_next();
  return true;
}

void Draining::left(std::shared_ptr<Session> session) {
  if (has_begun_ && keep_places_.count() > 0 && session->has_place()) {
    session->keep_place();
    places_.push_back({std::move(session), Clock::now() + keep_places_});
  } else {
    session->close();
  }
  if (has_begun_) alarm_.ring_after({});
}

void Draining::look() {
  const auto now = Clock::now();
  const bool is_late = now - began_ >= (keep_places_.count() > 0 ? kLongPatience : kPatience);
  bool any = false;
  for_each_([&](Session& session) {
    any = true;
    if (session.is_going()) return session.go_on();
    if (waits_for_heartbeat(session)) return;
    const bool is_quiet = now - std::max(began_, session.heard_at()) >= kQuiet && !session.will_ask_again();
    if (is_late) {
      session.leave_now();
    } else if (is_quiet || keep_places_.count() == 0) {
      session.leave();
    }
  });
  std::erase_if(places_, [&](const Place& place) {
    const bool is_over = place.until <= now || !place.session->has_connections();
    if (is_over) place.session->close();
    return is_over;
  });
  const bool is_over = (!any && places_.empty()) || (is_late && keep_places_.count() == 0);
  if (is_over && done_) return std::exchange(done_, nullptr)();
  if (!is_over) alarm_.ring_after(kEvery);
}

}  // namespace gantry::proxy
