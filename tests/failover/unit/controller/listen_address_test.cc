#include "controller/config/listen_address.h"

#include <gtest/gtest.h>

namespace gantry::controller {
namespace {

TEST(ListenAddress, FollowsThePeerEntryOnlyIfItIsALocalAddress) {
  const struct {
    const char *peer, *listen_host, *bind_address, *expected;
  } cases[] = {
      {"10.0.0.1", "", "", "10.0.0.1"},       {"localhost", "", "", "localhost"},
      {"ctl-a", "", "", "0.0.0.0"},           {"10.96.0.7", "", "", "0.0.0.0"},
      {"10.0.0.1", "", "0.0.0.0", "0.0.0.0"}, {"10.0.0.1", "", "10.0.0.2", "10.0.0.1"},
      {"ctl-a", "", "10.0.0.2", "10.0.0.2"},  {"ctl-a", "127.0.0.1", "0.0.0.0", "127.0.0.1"},
  };
  for (const auto& one : cases) {
    const Config config{.self = "a",
                        .peers = {{"a", {one.peer, 9878}}},
                        .listen_host = one.listen_host,
                        .java_bind_address = one.bind_address};
    const auto chosen =
        choose_listen_address(config, [](const std::string& host) { return host.starts_with("10.0."); });
    EXPECT_EQ(chosen.endpoint, (net::Endpoint{one.expected, 9878})) << one.peer;
    EXPECT_EQ(chosen.note.contains("--listen-host"), chosen.endpoint.host == "0.0.0.0") << one.peer;
  }
}

TEST(ListenAddress, AllInterfacesIncludeIpv6WhereAvailable) {
  const Config config{.self = "a", .peers = {{"a", {"ctl-a", 9878}}}};
  EXPECT_EQ(choose_listen_address(config, [](const std::string&) { return true; }).endpoint.host, "::");
}

}  // namespace
}  // namespace gantry::controller
