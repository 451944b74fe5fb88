// Keeps a cache from collecting entries for topics and groups that no longer exist.
#pragma once

#include <cstddef>

namespace gantry {

// Call it before `key` is inserted. Erases the entries whose value `is_unused`, but only for a new key and at every 64th
// size, so a cache with a stable set of keys pays nothing and loses nothing.
template <class Map, class IsUnused>
void sweep_before_insert(Map& map, const typename Map::key_type& key, IsUnused is_unused) {
  constexpr std::size_t kInterval = 64;
  if ((map.size() + 1) % kInterval != 0 || map.contains(key)) return;
  erase_if(map, [&](const auto& entry) { return is_unused(entry.second); });
}

}  // namespace gantry
