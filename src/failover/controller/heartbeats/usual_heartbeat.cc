#include "controller/heartbeats/usual_heartbeat.h"

#include <cstring>
#include <utility>

#include "replication/limits.h"
#include "wire/bytes.h"
#include "wire/json_plain.h"

namespace gantry::controller {
namespace {

// Every function returns false for unusual text. The header must end with '}', so that a digit is never its last byte.
class UsualHeartbeatReader {
 public:
  explicit UsualHeartbeatReader(std::string_view header) : at_(header.data()), end_(at_ + header.size()) {}

  bool read(Heartbeat& heartbeat) {
    if (!take(R"({"code":904,"extFields":{")")) return false;
    do {
      if (!field(heartbeat)) return false;
    } while (take(R"(",")"));
    std::string_view language;
    std::int32_t opaque = 0;
    std::int16_t version = 0;
    return take(R"("},"flag":2,"language":")") && text(language) && take(R"(","opaque":)") && integer(opaque) &&
           take(R"(,"serializeTypeCurrentRPC":"JSON","version":)") && integer(version) && at_ + 1 == end_ && has_id_;
  }

 private:
  template <std::size_t Size>
  bool take(const char (&literal)[Size]) {
    if (std::cmp_less(end_ - at_, Size - 1) || std::memcmp(at_, literal, Size - 1) != 0) return false;
    at_ += Size - 1;
    return true;
  }

  // From after the name's first quote to before the value's last one.
  bool field(Heartbeat& heartbeat) {
    if (take(R"(brokerId":")")) return has_id_ = integer(heartbeat.broker_id);
    if (take(R"(brokerAddr":")")) return text(heartbeat.address);
    if (take(R"(brokerName":")")) return text(heartbeat.broker_name);
    if (take(R"(clusterName":")")) return text(heartbeat.cluster_name);
    if (take(R"(epoch":")")) return integer(heartbeat.epoch);
    if (take(R"(maxOffset":")")) return integer(heartbeat.max_offset);
    if (take(R"(heartbeatTimeoutMills":")")) return integer(heartbeat.timeout_ms);
    if (take(R"(electionPriority":")")) return integer(heartbeat.priority);
    if (take(R"(confirmOffset":")")) return integer(heartbeat.confirm_offset);
    std::string_view unused;
    return text(unused) && take(R"(":")") && text(unused);
  }

  bool text(std::string_view& out) {
    const char* const begin = at_;
    while (at_ != end_ && wire::kPlain[static_cast<unsigned char>(*at_)]) ++at_;
    out = {begin, at_};
    return at_ != end_;
  }

  template <class Int>
  bool integer(Int& out) {
    constexpr std::ptrdiff_t kDigitsMax = 18;  // These cannot overflow.
    if (at_ == end_) return false;
    const bool is_negative = take("-");
    const char* const begin = at_;
    std::uint64_t digits = 0;
    for (unsigned char digit = 0; (digit = static_cast<unsigned char>(*at_ - '0')) <= 9; ++at_)
      digits = digits * 10 + digit;
    if (at_ == begin || at_ - begin > kDigitsMax) return false;
    const std::int64_t value = static_cast<std::int64_t>(digits) * (is_negative ? -1 : 1);
    out = static_cast<Int>(value);
    return std::in_range<Int>(value);
  }

  const char* at_;
  const char* end_;
  bool has_id_ = false;
};

}  // namespace

[[gnu::flatten]] std::optional<Heartbeat> read_usual_heartbeat(std::string_view frame) {
  constexpr std::size_t kHeadBytes = 8, kHeaderBytesMax = 1'024;
  if (frame.size() <= kHeadBytes || frame.size() > kHeadBytes + kHeaderBytesMax || frame.back() != '}')
    return std::nullopt;
  const std::string_view header = frame.substr(kHeadBytes);
  // The second word is the header's size only if the header is JSON, and the frame has no body.
  if (wire::load_big<std::uint32_t>(frame.data() + 4) != header.size()) return std::nullopt;
  Heartbeat heartbeat;
  if (!UsualHeartbeatReader(header).read(heartbeat)) return std::nullopt;
  const auto is_valid = [](std::string_view name, std::size_t bytes_max) {
    return !name.empty() && name.size() <= bytes_max;
  };
  if (!is_valid(heartbeat.cluster_name, replication::kNameBytesMax) ||
      !is_valid(heartbeat.broker_name, replication::kNameBytesMax) ||
      !is_valid(heartbeat.address, replication::kAddressBytesMax)) {
    return std::nullopt;
  }
  return heartbeat;
}

}  // namespace gantry::controller
