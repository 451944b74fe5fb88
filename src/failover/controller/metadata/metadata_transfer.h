// Reads a broker's metadata, and copies it to another broker of the same replica set.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "controller/metadata/broker_call.h"
#include "controller/metadata/broker_metadata.h"

namespace gantry::controller {

using MetadataPtr = std::shared_ptr<const BrokerMetadata>;

inline constexpr std::int64_t kMetadataTimeoutMs = 5'000;  // Of each request.

// Sends `requests`, which are among kMetadataRequests and not empty. Fails if the broker does not respond to one.
void read_metadata(const BrokerCall& call, const std::string& address, std::span<const std::int32_t> requests,
                   std::function<void(const Result<MetadataPtr>&)> done);

struct MetadataCopy {
  MetadataPtr source;
  std::string target_address;
  SystemTopics system;
  bool target_serves = false;  // Clients already change it, so nothing is removed, and offsets only rise.
  // A former master remembers an offset reset until a consumer pulls from it. No table shows that, so the offsets that
  // are equal are written too, up to 50,000 of them.
  bool finds_resets = false;
  // When this is destroyed, the copy ends without a result, but first restores a group that it has removed.
  std::optional<std::weak_ptr<void>> owner{};
};

struct MetadataCopied {
  MetadataPtr target;             // As it was before the copy.
  std::vector<MetadataGap> left;  // The gaps that are still open.
  std::string refusal;            // The target's first refusal, if there was one.
};

// Reads the target, writes every gap that a request can close, and then removes its surplus. No message is deleted. A
// group that must lose an offset is removed and restored, one group at a time. Fails if the target does not respond.
void copy_metadata(const BrokerCall& call, MetadataCopy copy, std::function<void(const Result<MetadataCopied>&)> done);

}  // namespace gantry::controller
