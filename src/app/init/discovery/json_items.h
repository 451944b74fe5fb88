// Reads the objects that `kubectl get -o json` prints one at a time, so that memory does not grow with the input.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <istream>

#include "base/error.h"

namespace gantry::init {

// Kubernetes stores no object above 1.5 MiB, and kubectl indents it. A larger one is an error.
inline constexpr std::size_t kItemBytesMax = std::size_t{8} << 20;

// Calls `on_item` for each item of a list, and for each object that is no list. The input may have several of both.
// Errors: invalid_argument, with a line number. They never quote the input, which can hold secrets.
Result<void> read_json_items(std::istream& input, const std::function<Result<void>(boost::json::object&)>& on_item);

}  // namespace gantry::init
