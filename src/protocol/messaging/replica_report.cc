#include "messaging/replica_report.h"

#include <algorithm>
#include <iterator>

#include "base/parse_number.h"

namespace gantry::messaging {
namespace {

// Records end with ';', and their fields with ','. Neither can be part of a topic's name.
constexpr const char* kReportProperty = "gantry.report";
constexpr const char* kSettledProperty = "gantry.settled";
constexpr const char* kLeasesProperty = "gantry.leases";

class ReportReader {
 public:
  ReportReader(const Properties& properties, const char* name) {
    if (const auto found = properties.find(name); found != properties.end()) text_ = found->second;
  }

  bool has_more() const { return is_valid_ && !text_.empty(); }
  bool is_valid() const { return is_valid_; }

  std::string_view text(char end = ',') {
    const std::size_t at = text_.find(end);
    is_valid_ &= at != std::string_view::npos;
    const std::string_view field = text_.substr(0, at);
    text_.remove_prefix(std::min(field.size() + 1, text_.size()));
    return field;
  }
  std::uint64_t id() {
    std::uint64_t value = 0;
    is_valid_ &= parse_number(text(), value, 16);
    return value;
  }
  std::int64_t number(char end = ',', std::int64_t min = 0) {
    constexpr std::int64_t kMax = std::int64_t{1} << 50;
    std::int64_t value = 0;
    is_valid_ &= parse_number(text(end), value) && value >= min && value < kMax;
    return value;
  }

 private:
  std::string_view text_;
  bool is_valid_ = true;
};

}  // namespace

void encode_report(const ReplicaReport& report, Properties& properties) {
  properties[kReportProperty] =
      fmt::format("{:x},{},{:d},{:d};", report.cursor, report.silent_ms, report.has_left, report.is_draining);
  auto out = std::back_inserter(properties[kSettledProperty]);
  for (const Settlement& settlement : report.settlements)
    fmt::format_to(out, "{:x},{};", settlement.key, settlement.retry_after_ms.value_or(-1));
  out = std::back_inserter(properties[kLeasesProperty]);
  for (const Handover& lease : report.leases) {
    fmt::format_to(out, "{:x},{},{},{},{},{};", lease.key, lease.topic, lease.held_ms, lease.left_ms,
                   lease.stored_unix_ms, encode_receipt(lease.receipt));
  }
}

std::optional<ReplicaReport> decode_report(const Properties& properties) {
  ReportReader head(properties, kReportProperty), settled(properties, kSettledProperty);
  ReportReader leases(properties, kLeasesProperty);
  ReplicaReport report;
  report.cursor = head.id();
  report.silent_ms = head.number();
  report.has_left = head.number() != 0;
  report.is_draining = head.number(';') != 0;
  while (settled.has_more()) {
    Settlement& settlement = report.settlements.emplace_back();
    settlement.key = settled.id();
    if (const std::int64_t ms = settled.number(';', -1); ms >= 0) settlement.retry_after_ms = ms;
  }
  while (leases.has_more()) {
    Handover& lease = report.leases.emplace_back();
    lease.key = leases.id();
    lease.topic = leases.text();
    lease.held_ms = leases.number();
    lease.left_ms = leases.number();
    lease.stored_unix_ms = leases.number();
    auto receipt = decode_receipt(leases.text(';'));
    if (!receipt) return std::nullopt;
    lease.receipt = std::move(*receipt);
  }
  if (!head.is_valid() || !settled.is_valid() || !leases.is_valid()) return std::nullopt;
  return report;
}

}  // namespace gantry::messaging
