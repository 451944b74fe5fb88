// Turns a failed first request into advice, for every command. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::rocketmq {

struct ExpectedServer {
  std::string_view name;
  std::string_view others;         // The servers that speak its protocol, but reject its requests.
  std::string_view where;          // How to find its port.
  std::string_view start_command;  // For this machine.
};

inline constexpr ExpectedServer kNameServer{"a name server", "a broker, a controller or a proxy",
                                            "name servers listen on 9876 by default", "gantry broker"};
inline constexpr ExpectedServer kControllerServer{"a controller", "a name server, a broker or a proxy",
                                                  "controllers listen on 9878 by default", "gantry controller"};
inline constexpr ExpectedServer kDashboardServer{"a dashboard", "another HTTP server",
                                                 "give --http the dashboard address of gantry up or gantry scaler",
                                                 "gantry up -f FILE"};
inline constexpr ExpectedServer kProxyAdminServer{"a proxy's admin port", "another HTTP server",
                                                  "give --admin the proxy's --admin-listen address",
                                                  "gantry proxy --admin-listen ADDRESS"};

// `error` is that of a remoting or HTTP request to `address`. Only a refused connection gets the advice to start a server.
std::string connection_advice(const ExpectedServer& expected, std::string_view address, const Error& error);

}  // namespace gantry::rocketmq
