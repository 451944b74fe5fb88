// The memory that this process may use, for limits on what it accepts. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <string>

namespace gantry::net {

// GANTRY_MEMORY_LIMIT_MIB if it is set, or else the container's limit or the machine's memory. It is read once.
std::size_t memory_limit_bytes();

// Whether the process holds nine tenths of that limit, not counting files, which the kernel can drop.
bool is_memory_nearly_full();

// The end of an error message, which names the limit and how to raise it.
std::string memory_limit_advice();

}  // namespace gantry::net
