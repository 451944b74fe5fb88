// A unique_ptr for objects that a C library creates and destroys.
#pragma once

#include <memory>

namespace gantry::kafka {

template <auto Destroy>
struct Deleter {
  void operator()(auto* object) const { Destroy(object); }
};
template <class T, auto Destroy>
using Owned = std::unique_ptr<T, Deleter<Destroy>>;

}  // namespace gantry::kafka
