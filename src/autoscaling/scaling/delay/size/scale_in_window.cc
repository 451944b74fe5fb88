#include "scaling/delay/size/scale_in_window.h"

#include <algorithm>

namespace gantry::scaling {

std::optional<ScaleInWindow::Held> ScaleInWindow::add(const Request& request, int32_t current, const HpaTiming& hpa) {
  const double length_s = hpa.full_window_s() - hpa.window_s;
  const bool is_planned_scale_in = request.kind == Kind::planned && request.replicas < current;
  std::erase_if(requests_, [&](const Request& earlier) {
    const bool is_replaced = earlier.replicas <= request.replicas && earlier.kind == request.kind;
    return request.at_s - earlier.at_s > length_s || length_s <= 0 || is_replaced ||
           (is_planned_scale_in && earlier.kind == Kind::planned);
  });
  std::optional<Held> held;
  for (const Request& earlier : requests_) {
    if (earlier.replicas > (held ? held->replicas : request.replicas))
      held = {earlier.replicas, earlier.at_s + length_s - request.at_s};
  }
  if (request.kind != Kind::passing) requests_.push_back(request);
  return held;
}

}  // namespace gantry::scaling
