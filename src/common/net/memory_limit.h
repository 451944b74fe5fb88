// The memory that this process may use, for limits on what it accepts. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <string>

namespace gantry::net {

// GANTRY_MEMORY_LIMIT_MIB if it is set, or else the container's limit or the machine's memory. It is read once.
std::size_t memory_limit_bytes();

// Whether the process would hold nine tenths of that limit with `more_bytes`. Files do not count: the kernel can drop them.
bool is_memory_nearly_full(std::size_t more_bytes = 0);

// The end of an error message, which names the limit and how to raise it.
std::string memory_limit_advice();

}  // namespace gantry::net
