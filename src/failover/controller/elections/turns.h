// Limits how many replica sets exchange requests with their brokers at once. The others wait for a turn, so that their
// timeouts measure the brokers and not the controller's backlog. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace gantry::controller {

class Turns {
 public:
  using Turn = std::shared_ptr<void>;  // It ends when its last copy is destroyed.

  // Unresponsive brokers must not hold up the queue. A turn that lasts this long no longer counts, and adds a place, up
  // to kGrowthMax times the usual number. A turn that ends in time takes such a place away again.
  static constexpr std::int64_t kSlowMs = 750;
  static constexpr std::size_t kGrowthMax = 4;

  explicit Turns(std::size_t places) : usual_places_(places), places_(places) {}

  bool full() const { return taken_.size() >= places_; }

  // Null if all places are taken.
  Turn take(std::int64_t now_ms) {
    if (full()) return nullptr;
    Turn turn = std::make_shared<bool>();
    taken_.push_back({turn, now_ms});
    return turn;
  }

  // Frees the places of the turns that have ended or are slow.
  void tick(std::int64_t now_ms) {
    std::erase_if(taken_, [&](const Taken& taken) {
      const bool ended = taken.turn.expired();
      if (!ended && now_ms - taken.at_ms < kSlowMs) return false;
      places_ = std::clamp(ended ? places_ - 1 : places_ + 1, usual_places_, kGrowthMax * usual_places_);
      return true;
    });
  }

 private:
  struct Taken {
    std::weak_ptr<void> turn;
    std::int64_t at_ms = 0;
  };

  std::size_t usual_places_;
  std::size_t places_;
  std::vector<Taken> taken_;
};

}  // namespace gantry::controller
