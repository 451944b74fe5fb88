#include "proxy/admin/recent_views.h"

namespace gantry::proxy {

void RecentViews::add(std::int64_t at_ms, ProxyView view) {
  while (!views_.empty() && at_ms - views_.front().at_ms > kWindowMs) views_.pop_front();
  views_.push_back({at_ms, std::make_shared<const ProxyView>(std::move(view))});
}

const Traffic::Series* RecentViews::Span::series_before(std::size_t place) const {
  static const Traffic::Series kNone;
  if (before == nullptr) return nullptr;
  const Traffic::Series& series = now->traffic[place];
  if (series.topic == Traffic::kRetired) return &series;
  const auto& then = before->traffic;
  return place < then.size() && then[place].created_us == series.created_us ? &then[place] : &kNone;
}

RecentViews::Span RecentViews::span() const {
  const Taken& now = views_.back();
  if (views_.size() == 1) return {now.view, nullptr, 0};
  return {now.view, views_.front().view, now.at_ms - views_.front().at_ms};
}

}  // namespace gantry::proxy
