#include "controller/heartbeats/heartbeat_report.h"

#include "replication/bytes.h"
#include "replication/limits.h"

namespace gantry::controller {

namespace {

constexpr std::uint32_t kReportFormat = 1;

// Lists the fields once, for both reading and writing.
void reported_fields(auto& codec, auto& heartbeat) {
  codec(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id, heartbeat.address, heartbeat.epoch,
        heartbeat.max_offset, heartbeat.timeout_ms, heartbeat.priority, heartbeat.age_ms, heartbeat.closed);
}

}  // namespace

std::string encode_heartbeat_query(const HeartbeatQuery& query) {
  std::string bytes;
  replication::FieldWriter write(bytes, kReportFormat);
  constexpr bool kAcceptsFullPages = true;  // Part of the format, and always set.
  write(query.after_revision, query.offset, query.sparse, kAcceptsFullPages);
  return bytes;
}

Result<HeartbeatQuery> decode_heartbeat_query(std::string_view bytes) {
  HeartbeatQuery query;
  replication::FieldReader read(bytes, kReportFormat);
  read(query.after_revision, query.offset, query.sparse);
  if (!read.ok()) return fail(Errc::invalid_argument, "malformed heartbeat query");
  return query;
}

[[gnu::flatten]] std::string encode_heartbeat_report(const HeartbeatReport& report) {
  std::string bytes;
  replication::FieldWriter write(bytes, kReportFormat);
  write(report.revision, report.next_offset, report.heartbeats.size());
  for (const ReportedHeartbeat& heartbeat : report.heartbeats) reported_fields(write, heartbeat);
  for (const ReportedHeartbeat& heartbeat : report.heartbeats) write(heartbeat.confirm_offset);
  return bytes;
}

[[gnu::flatten]] Result<HeartbeatReport> decode_heartbeat_report(std::string_view bytes) {
  HeartbeatReport report;
  std::size_t count = 0;
  replication::FieldReader read(bytes, kReportFormat);
  read(report.revision, report.next_offset, count);
  if (count > HeartbeatReport::kPageSize)
    return fail(Errc::invalid_argument, "a heartbeat report with {} entries is over the limit", count);
  report.heartbeats.resize(count);
  for (ReportedHeartbeat& heartbeat : report.heartbeats) {
    reported_fields(read, heartbeat);
    if (heartbeat.cluster_name.size() > replication::kNameBytesMax ||
        heartbeat.broker_name.size() > replication::kNameBytesMax ||
        heartbeat.address.size() > replication::kAddressBytesMax) {
      return fail(Errc::invalid_argument, "a heartbeat report has a name over the limit");
    }
  }
  for (ReportedHeartbeat& heartbeat : report.heartbeats) read(heartbeat.confirm_offset);
  if (!read.ok()) return fail(Errc::invalid_argument, "malformed heartbeat report");
  return report;
}

}  // namespace gantry::controller
