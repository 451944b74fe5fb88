// What all librdkafka handles of one cluster share. They are used by one thread; only `cancelled` is set by others.
#pragma once

#include <atomic>
#include <chrono>
#include <string>

#include "kafka/config/connection_settings.h"
#include "kafka/security/token_provider.h"

namespace gantry::kafka {

struct Timeouts {
  std::chrono::milliseconds connect{10'000};
  std::chrono::milliseconds request{5'000};
  std::chrono::milliseconds probes{10'000};  // for all record fetches of one batch of readings
};

struct ClientContext {
  ConnectionSettings settings;
  Timeouts timeouts{};
  TokenProvider tokens{};
  std::string logged_login_error{};
  std::atomic<bool> cancelled{false};  // no further request is sent
};

std::string library_version();  // of librdkafka

}  // namespace gantry::kafka
