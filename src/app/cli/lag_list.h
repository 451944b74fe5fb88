// Prints the list of groups of `gantry lag`, and the rates that --watch adds.
#pragma once

#include <boost/json/object.hpp>

#include "cli/output.h"
#include "exporter/list/group_list.h"

namespace gantry::cli {

struct ListStyle {
  bool by_topic = false;  // The table has a row for each topic of the list's only group.
  bool with_retries = false;
  bool with_trends = false;
};

boost::json::object group_list_json(const exporter::GroupList& list, const ListStyle& style);
std::string group_list_text(const exporter::GroupList& list, const ListStyle& style);
void print_group_list(const exporter::GroupList& list, const ListStyle& style, Format format);

// These add the trend to a JSON document, and to an object that is printed as a table.
void add_trend(const exporter::LagTrend& trend, boost::json::object& object);
void add_trend_cells(const exporter::LagTrend& trend, boost::json::object& object);

}  // namespace gantry::cli
