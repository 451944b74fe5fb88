// What the proxy showed in the last seconds: rates are what was counted between then and now. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "proxy/telemetry/view.h"

namespace gantry::proxy {

class RecentViews {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;  // rates are of no longer than this

  struct Span {
    std::shared_ptr<const ProxyView> now;     // never null
    std::shared_ptr<const ProxyView> before;  // null: there is none yet, so nothing is known of rates
    std::int64_t ms = 0;                      // between them

    // The series at this place of `now`, as it was `before`. It is zero if it has come since. Null: unknown.
    const Traffic::Series* series_before(std::size_t place) const;
  };

  void add(std::int64_t at_ms, ProxyView view);  // at_ms: of a clock that never goes back, later than the last one
  bool empty() const { return views_.empty(); }
  Span span() const;  // not of an empty one

 private:
  struct Taken {
    std::int64_t at_ms;
    std::shared_ptr<const ProxyView> view;
  };
  std::deque<Taken> views_;  // oldest first
};

}  // namespace gantry::proxy
