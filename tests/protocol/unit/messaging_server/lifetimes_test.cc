// What the front end keeps alive, and for how long: clients, their requests in flight, and their leases.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "messaging_server/client.h"
#include "messaging_server/guard.h"
#include "messaging_server/message_stream.h"
#include "net/clock.h"
#include "rpc/framing.h"
#include "unit/drive.h"
#include "unit/rpc/raw_client.h"
#include "wire/codes.h"

namespace gantry::messaging_server {
namespace {

namespace code = wire::request_code;
namespace rc = wire::response_code;
using test::run_until;
using testing::ElementsAre;

class FakeGuard final : public Guard {
 public:
  std::string_view user_of(const rpc::Peer& /*peer*/, std::string_view /*access_key*/) const override { return "user"; }
  bool must_wait(std::string_view /*user*/) const override { return is_slow; }
  void wait(std::string_view /*user*/, std::string_view /*topic*/, std::move_only_function<void()> resume) override {
    waiting.push_back(std::move(resume));
  }
  Result<void> authenticate(const GuardedCall& /*call*/, const IsSignedWith& /*is_signed_with*/) override { return {}; }
  Result<void> authorize(const GuardedCall& /*call*/, std::span<const Use> /*uses*/, std::uint64_t /*peer_id*/,
                         Signer& /*signer*/) override {
    if (denies) return fail(Errc::permission_denied, "denied");
    return {};
  }
  bool is_revoked(const Signer& /*signer*/, const std::string& /*group*/, const std::string& topic) override {
    return topic == revoked_topic;
  }

  bool is_slow = false, denies = false;
  std::string revoked_topic;
  std::vector<std::move_only_function<void()>> waiting;
};

// The backend holds every request until the test responds.
class LifetimesTest : public testing::Test {
 protected:
  Backend backend() {
    return {.dispatch = [this](remoting::Request&& request) { requests.push_back(std::move(request)); },
            .closed = [this](std::uint64_t /*peer_id*/) { ++closed; },
            .guard = guard};
  }

  void settle() {
    io.restart();
    io.poll();
  }

  void respond_to_all(std::int32_t result = rc::kSuccess) {
    for (remoting::Request& request : std::exchange(requests, {})) {
      wire::Command response = request.reply.response(result);
      response.fields.add("popTime", std::to_string(net::unix_now_ms()));
      response.fields.add("invisibleTime", "3000");
      response.fields.add("reviveQid", "1");
      request.reply.send(std::move(response));
    }
    settle();
  }

  boost::asio::io_context io{1};
  std::shared_ptr<FakeGuard> guard = std::make_shared<FakeGuard>();
  std::vector<remoting::Request> requests;
  int closed = 0;
};

class ClientLifetimeTest : public LifetimesTest {
 protected:
  void hold(const std::string& topic) {
    const ReceiveRequest request{.group = "g", .subscription = {.topic = topic}, .is_push = true};
    client->hear();
    client->leases->on_receive(client, request);
    const auto receipt = messaging::decode_receipt(fmt::format("0 {} 3000 1 0 a 2 5 77", net::unix_now_ms()));
    client->leases->add(client->leases->begin_batch(request, "a"), receipt.value(), 0);
  }

  // The next requests, as "TOPIC INVISIBLE_MS".
  std::vector<std::string> next_changes() {
    EXPECT_TRUE(run_until(io, [&] { return !requests.empty(); }));
    std::vector<std::string> changes;
    changes.reserve(requests.size());
    for (const remoting::Request& request : requests)
      changes.push_back(
          fmt::format("{} {}", request.command.fields.get("topic"), request.command.fields.get("invisibleTime")));
    return changes;
  }

  static constexpr std::int64_t kLeaseMs = 3'000;
  std::shared_ptr<Context> context = std::make_shared<Context>(io, Config{.is_proxy = false, .lease_ms = kLeaseMs},
                                                               backend(), rpc::BudgetLimits{1 << 20, 1 << 20, 1 << 10});
  ClientPtr client = std::make_shared<Client>(std::make_shared<ClientPeer>(context, rpc::Peer{}, Identity{"id"}),
                                              std::make_shared<Leases>(context, "id"));
};

TEST_F(ClientLifetimeTest, APeerClosesAfterItsLastRequestButNotAfterALongPoll) {
  int responses = 0;
  client->peer->call(wire::make_request(code::kNotification), [&](wire::Command&&) { ++responses; });
  client->peer->call(wire::make_request(code::kAckMessage), [&](wire::Command&&) { ++responses; });
  client->close();
  settle();
  EXPECT_EQ(closed, 0);
  requests.back().reply.send(rc::kSuccess);
  settle();
  EXPECT_EQ(responses, 1);
  EXPECT_EQ(closed, 1);
}

TEST_F(ClientLifetimeTest, NothingReachesTheBackendOrAHandlerAfterAStop) {
  int responses = 0;
  for (int i = 0; i < 2; ++i)
    client->peer->call(wire::make_request(code::kAckMessage), [&](wire::Command&&) { ++responses; });
  requests.front().reply.send(rc::kSuccess);  // Its handler is queued.
  context->scope.cancel();
  requests.back().reply.send(rc::kSuccess);
  client->peer->oneway(wire::make_request(code::kAckMessage));
  client->peer->close();
  settle();
  EXPECT_EQ(requests.size(), 2U);
  EXPECT_EQ(responses + closed, 0);
}

TEST_F(ClientLifetimeTest, ARenewalInFlightKeepsOnlyTheLeasesAlive) {
  hold("t");
  EXPECT_THAT(next_changes(), ElementsAre("t 3000"));
  const std::weak_ptr<Leases> leases = client->leases;
  const std::weak_ptr<Client> former = std::exchange(client, nullptr);
  EXPECT_TRUE(former.expired());
  respond_to_all();
  EXPECT_TRUE(leases.expired());
  EXPECT_EQ(context->leases, 0U);
  EXPECT_EQ(context.use_count(), 1);
}

TEST_F(ClientLifetimeTest, ARevokedTopicsMessagesAreReleasedAndTheOthersRenewed) {
  hold("kept");
  hold("revoked");
  guard->revoked_topic = "revoked";
  EXPECT_THAT(next_changes(), ElementsAre("revoked 1000"));
  respond_to_all();
  EXPECT_THAT(next_changes(), ElementsAre("kept 3000"));
}

class FrontEndLifetimeTest : public LifetimesTest {
 protected:
  void start() {
    front_end = FrontEnd::start(io, {.listen = net::Endpoint{"127.0.0.1", 0}}, {}, backend()).value();
    connection = std::make_unique<rpc::RawClient>(io, front_end->address().port);
  }

  std::int32_t call(const std::string& method, const google::protobuf::MessageLite& request,
                    const std::string& id = "id") {
    return connection->call("/apache.rocketmq.v2.MessagingService/" + method,
                            rpc::frame_message(request.SerializeAsString()), true, {{"x-mq-client-id", id}});
  }

  std::int32_t receive(const std::string& id = "id") {
    v2::ReceiveMessageRequest request;
    request.mutable_group()->set_name("g");
    request.mutable_message_queue()->mutable_topic()->set_name("t");
    request.set_batch_size(1);
    return call("ReceiveMessage", request, id);
  }

  std::unique_ptr<FrontEnd> front_end;
  std::unique_ptr<rpc::RawClient> connection;
};

TEST_F(FrontEndLifetimeTest, ACallThatWaitsForTheGuardCanOutliveTheFrontEnd) {
  start();
  guard->is_slow = true;
  receive();
  ASSERT_TRUE(run_until(io, [&] { return !guard->waiting.empty(); }));
  front_end.reset();
  guard->waiting.front()();
  guard->waiting.clear();
  settle();
  EXPECT_TRUE(requests.empty());
  EXPECT_EQ(guard.use_count(), 1);
}

TEST_F(FrontEndLifetimeTest, AClientWhoseCallsAreAllDeniedIsClosed) {
  start();
  guard->denies = true;
  receive();
  EXPECT_TRUE(run_until(io, [&] { return closed == 1; }));
  EXPECT_FALSE(connection->disconnected());
}

// The guard is held by the front end's context, which every client holds in turn.
TEST_F(FrontEndLifetimeTest, AStopAtAnyMomentFreesEverything) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    start();
    for (unsigned steps = random() % 40; steps > 0; --steps) {
      const std::string id = std::to_string(random() % 3);
      const unsigned step = random() % 8;
      if (step < 2) receive(id);
      if (step == 2) call("NotifyClientTermination", v2::NotifyClientTerminationRequest(), id);
      if (step == 3) respond_to_all(random() % 2 == 0 ? rc::kSuccess : rc::kSystemBusy);
      if (step == 4 && random() % 8 == 0) front_end->drain(nullptr);
      settle();
    }
    const int closed_before = closed;
    front_end.reset();
    respond_to_all();
    connection.reset();
    ASSERT_TRUE(run_until(io, [&] { return guard.use_count() == 1; })) << "seed " << seed;
    ASSERT_TRUE(requests.empty()) << "seed " << seed;
    ASSERT_EQ(closed, closed_before) << "seed " << seed;
  }
}

}  // namespace
}  // namespace gantry::messaging_server
