#include "base/sweep.h"

#include <gtest/gtest.h>

#include <map>

namespace gantry {
namespace {

TEST(Sweep, ACacheWhoseKeysComeAndGoLevelsOff) {
  constexpr int kKeptFor = 100;
  std::map<int, int> last_used;
  for (int now = 1; now < 10'000; ++now) {
    for (const int key : {0, now}) {
      sweep_before_insert(last_used, key, [&](int used) { return now - used > kKeptFor; });
      last_used[key] = now;
    }
    ASSERT_TRUE(last_used.contains(std::max(0, now - kKeptFor)));
    ASSERT_LE(last_used.size(), kKeptFor + 65);
  }
}

}  // namespace
}  // namespace gantry
