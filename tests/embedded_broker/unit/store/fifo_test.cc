#include "store/fifo.h"

#include <gtest/gtest.h>

namespace gantry::store {
namespace {

TEST(Fifo, KeepsItsOrderWhileItGrowsAndShrinks) {
  Fifo<int> fifo;
  int pushed = 0, popped = 0;
  for (const int size : {1, 0, 100, 37, 64, 1, 5, 0}) {
    while (pushed - popped < size) fifo.push_back(pushed++);
    for (; pushed - popped > size; ++popped) fifo.pop_front();
    ASSERT_EQ(fifo.size(), static_cast<std::size_t>(size));
    EXPECT_EQ(fifo.empty(), size == 0);
    for (int i = 0; i < size; ++i) EXPECT_EQ(fifo[static_cast<std::size_t>(i)], popped + i);
  }
}

}  // namespace
}  // namespace gantry::store
