// The base URL of another Gantry process, from an address on the command line.
#pragma once

#include <string>

namespace gantry::http {

// Turns "host:port/" into "http://host:port". A URL keeps its scheme.
inline std::string page_url(std::string text) {
  if (!text.contains("://")) text = "http://" + text;
  while (text.ends_with('/')) text.pop_back();
  return text;
}

}  // namespace gantry::http
