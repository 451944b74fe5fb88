// AWS Signature Version 4 in a URL's query, and the token of Amazon MSK, which is such a URL. Pure.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "kafka/config/connection_settings.h"

namespace gantry::kafka {

inline constexpr std::chrono::seconds kAwsSignatureLifetime{900};

// A GET request for the path "/".
struct AwsRequest {
  std::string host;  // as in the Host header
  std::string service;
  std::string region;
  std::map<std::string, std::string> query;
};

// The encoded query with its signature.
std::string signed_query(AwsRequest request, const AwsKeys& keys, std::chrono::sys_seconds now);

std::string msk_token(const std::string& region, const AwsKeys& keys, std::chrono::sys_seconds now);

// "a=1&b=2", percent-encoded.
std::string encode_query(const std::map<std::string, std::string>& query);

}  // namespace gantry::kafka
