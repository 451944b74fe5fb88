#include "scaling/kept_size.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaling {

int32_t KeptSize::update(int32_t size, int32_t requested, double tolerance) {
  // The smallest request for which the HPA changes nothing. It is compared in the same way as the HPA does, because
  // the product can be rounded either way.
  auto least = static_cast<int32_t>(size * std::clamp(1 - tolerance, 0.0, 1.0));
  while (least < size && static_cast<double>(least) / size < 1 - tolerance) ++least;
  const bool was_enlarged = size_ < least && requested < least;
  const bool lacks_pods = kept_ > size && requested >= kept_ && kept_ <= size * (1 + tolerance);
  if (!lacks_pods) kept_ = was_enlarged ? size : std::clamp(std::max(kept_, requested), least, size);
  size_ = size;
  return kept_;
}

}  // namespace gantry::scaling
