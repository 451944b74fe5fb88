#include "net/resolver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "net/acceptor.h"
#include "net/endpoint.h"
#include "net/subnet.h"

namespace gantry::net {
namespace {

using namespace std::chrono_literals;
using boost::asio::ip::make_address;

// Resolves every name to 10.0.0.1, and blocks for names that start with "silent" until they are released.
class FakeDns {
 public:
  Result<Addresses> resolve(const std::string& host) {
    std::unique_lock lock(mutex_);
    ++calls_[host];
    changed_.notify_all();
    changed_.wait(lock, [&] { return !is_blocking_ || !host.starts_with("silent"); });
    return result_;
  }
  void set_result(Result<Addresses> result) {
    const std::lock_guard lock(mutex_);
    result_ = std::move(result);
  }
  void set_blocking(bool is_blocking) {
    const std::lock_guard lock(mutex_);
    is_blocking_ = is_blocking;
    changed_.notify_all();
  }
  int calls(const std::string& host) {
    const std::lock_guard lock(mutex_);
    return calls_[host];
  }
  void wait_for_call(const std::string& host) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return calls_[host] > 0; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, int> calls_;
  bool is_blocking_ = true;
  Result<Addresses> result_ = Addresses{make_address("10.0.0.1")};
};

struct ResolverTest : testing::Test {
  ~ResolverTest() override { dns->set_blocking(false); }

  void limit(ResolverLimits limits) {
    resolver = make_resolver(limits, [dns = dns](const std::string& host) { return dns->resolve(host); });
  }
  std::shared_ptr<Lookup> start(const std::string& host, std::chrono::milliseconds timeout = 30s) {
    if (!resolver) limit({.last_known_after = 1h});
    return Lookup::start(io.get_executor(), host, timeout, resolver);
  }
  Result<Addresses> wait(const std::shared_ptr<Lookup>& lookup) {
    lookup->async_wait([](auto) {});
    io.restart();
    io.run();
    return lookup->result();
  }

  boost::asio::io_context io;
  std::shared_ptr<FakeDns> dns = std::make_shared<FakeDns>();
  std::shared_ptr<Resolver> resolver;
};

TEST_F(ResolverTest, ASilentNameTimesOutAloneAndIsNamed) {
  const auto silent = start("silent", 20ms);
  EXPECT_TRUE(wait(start("healthy")));
  EXPECT_EQ(wait(silent).error(), (Error{Errc::timeout, "cannot resolve silent: no response from DNS within 20 ms"}));
}

TEST_F(ResolverTest, CallersShareTheLookupInFlightAndResultsAreNotCached) {
  auto abandoned = start("silent");
  dns->wait_for_call("silent");
  abandoned.reset();
  const auto first = start("silent"), second = start("silent"), cancelled = start("silent");
  cancelled->cancel();
  dns->set_blocking(false);
  EXPECT_TRUE(wait(first));
  EXPECT_TRUE(wait(second));
  EXPECT_EQ(wait(cancelled).error().code, Errc::cancelled);
  EXPECT_EQ(dns->calls("silent"), 1);
  EXPECT_TRUE(wait(start("silent")));
  EXPECT_EQ(dns->calls("silent"), 2);
}

TEST_F(ResolverTest, NewSilentNamesQueueWithoutDelayingAKnownName) {
  limit({.new_threads_max = 1, .slow_after = 1h});
  ASSERT_TRUE(wait(start("healthy")));
  const auto running = start("silent-1"), queued = start("silent-2");
  EXPECT_FALSE(wait(start("silent-abandoned", 1ms)));
  const auto last = start("silent-3");
  EXPECT_TRUE(wait(start("healthy")));
  EXPECT_EQ(dns->calls("silent-2"), 0);
  dns->set_blocking(false);
  EXPECT_TRUE(wait(queued));
  EXPECT_TRUE(wait(last));
  EXPECT_EQ(dns->calls("silent-abandoned"), 0);
}

TEST_F(ResolverTest, NamesThatWereSlowDoNotDelayANewName) {
  limit({.new_threads_max = 1, .slow_threads_max = 1, .slow_after = 0ms});
  dns->set_blocking(false);
  for (const char* host : {"silent-1", "silent-2"}) ASSERT_TRUE(wait(start(host)));
  dns->set_blocking(true);
  const auto running = start("silent-1"), queued = start("silent-2");
  EXPECT_TRUE(wait(start("healthy")));
  EXPECT_EQ(dns->calls("silent-2"), 1);
}

TEST_F(ResolverTest, AKnownNameKeepsItsAddressWhileDnsIsSilentAndThenFollowsAMove) {
  const Addresses before{make_address("10.0.0.1")}, after{make_address("10.0.0.2")};
  limit({.last_known_after = 0ms});
  dns->set_blocking(false);
  ASSERT_EQ(wait(start("silent")), before);
  dns->set_blocking(true);
  dns->set_result(after);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(wait(start("silent", 1h)), before);
  dns->set_blocking(false);
  while (wait(start("silent")) != after) std::this_thread::yield();
}

TEST_F(ResolverTest, OnlyADeletedNameLosesItsLastKnownAddress) {
  const Addresses known = wait(start("broker")).value();
  for (const Errc temporary : {Errc::timeout, Errc::resource_exhausted}) {
    dns->set_result(fail(temporary, "failing"));
    EXPECT_EQ(wait(start("broker")), known);
    EXPECT_EQ(wait(start("another")).error().code, temporary);
  }
  dns->set_result(fail(Errc::unavailable, "no such name"));
  EXPECT_FALSE(wait(start("broker")));
  dns->set_result(fail(Errc::timeout, "failing"));
  EXPECT_FALSE(wait(start("broker")));
}

TEST_F(ResolverTest, AnEventLoopCanEndBeforeItsLookup) {
  limit({});
  {
    boost::asio::io_context brief;
    const auto lookup = Lookup::start(brief.get_executor(), "silent", 1h, resolver);
    lookup->async_wait([lookup](auto) { ADD_FAILURE(); });
    dns->wait_for_call("silent");
  }
  const auto later = start("silent");
  dns->set_blocking(false);
  EXPECT_TRUE(wait(later));
}

TEST_F(ResolverTest, AnAddressNeedsNoLookup) {
  EXPECT_EQ(wait(start("::ffff:10.1.2.3")).value(), Addresses{make_address("10.1.2.3")});
  EXPECT_EQ(dns->calls("::ffff:10.1.2.3"), 0);
}

TEST(SystemResolver, ReadsTheHostsFile) { EXPECT_TRUE(resolve_blocking("localhost").value().front().is_loopback()); }

// Seccomp gives one thread the view of a kernel without IPv6.
TEST(AllAddresses, AreIpv4OnAHostWithoutIpv6) {
  std::thread([] {
    sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const sock_fprog program{std::size(filter), filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
      GTEST_SKIP() << "no seccomp here";
    boost::asio::io_context io;
    const auto acceptor = Acceptor::listen(io, parse_listen_endpoint(":0")->host, 0);
    ASSERT_TRUE(acceptor) << acceptor.error().message;
    EXPECT_EQ((*acceptor)->local_endpoint().address(), make_address("0.0.0.0"));
    EXPECT_FALSE(Acceptor::listen(io, "::1", 0));
  }).join();
}

TEST(MappedAddress, CountsAsIpv4InEndpointsAndSubnets) {
  EXPECT_EQ(parse_endpoint("[::ffff:10.1.2.3]:80").value(), (Endpoint{"10.1.2.3", 80}));
  for (const std::string range : {"10.0.0.0/8", "::ffff:10.0.0.0/104", "::ffff:10.1.2.3"}) {
    const auto subnets = parse_subnets(std::span(&range, 1)).value();
    EXPECT_TRUE(is_in_subnets(make_address("10.1.2.3"), subnets)) << range;
    EXPECT_TRUE(is_in_subnets(make_address("::ffff:10.1.2.3"), subnets)) << range;
    EXPECT_FALSE(is_in_subnets(make_address("11.1.2.3"), subnets)) << range;
  }
}

}  // namespace
}  // namespace gantry::net
