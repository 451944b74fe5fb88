#include "controller/metadata/log_progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "base/json_members.h"
#include "base/parse_number.h"
#include "controller/metadata/broker_call.h"
#include "wire/fastjson.h"

namespace gantry::controller {

namespace {

boost::json::value body_or_null(const Result<wire::Command>& response) {
  if (!succeeded(response)) return {};
  return wire::parse_fastjson(response->body).value_or(boost::json::value());
}

}  // namespace

std::optional<LogProgress> log_progress_of(const Result<wire::Command>& ha_status) {
  const boost::json::value body = body_or_null(ha_status);
  const boost::json::value& end = value_at(body, "/masterCommitLogMaxOffset");
  const boost::json::value& connections = value_at(body, "/haConnectionInfo");
  if (value_at(body, "/master") != true || !end.is_int64() || !connections.is_array()) return std::nullopt;
  LogProgress progress{end.get_int64(), end.get_int64()};
  for (const boost::json::value& connection : connections.get_array()) {
    const boost::json::value& offset = value_at(connection, "/slaveAckOffset");
    if (value_at(connection, "/inSync") == true && offset.is_int64() && offset.get_int64() >= 0)
      progress.confirmed = std::min(progress.confirmed, offset.get_int64());
  }
  return progress;
}

std::optional<std::int64_t> runtime_number(const Result<wire::Command>& runtime_info, std::string_view name) {
  const boost::json::value body = body_or_null(runtime_info);
  return parse_number<std::int64_t>(text_in(object_in(body, "table"), name));
}

}  // namespace gantry::controller
