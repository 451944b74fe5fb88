// A first-in, first-out sequence that takes no heap memory while it is empty. An empty std::deque takes 600 bytes,
// which is most of the cost of an idle queue.
#pragma once

#include <cstddef>
#include <vector>

namespace gantry::store {

template <class T>
class Fifo {
 public:
  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size() - head_; }
  const T& operator[](std::size_t index) const { return items_[head_ + index]; }

  void push_back(const T& item) { items_.push_back(item); }
  // Takes constant time on average.
  void pop_front() {
    if (++head_ * 2 < items_.size()) return;
    items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(head_));
    head_ = 0;
    if (items_.capacity() > 4 * items_.size()) items_ = std::vector<T>(items_);
  }
  void clear() { *this = {}; }

 private:
  std::vector<T> items_;
  std::size_t head_ = 0;  // The items before it have been popped.
};

}  // namespace gantry::store
