#include "doctor/group_checks.h"

#include "base/list_text.h"
#include "wire/codes.h"

namespace gantry::doctor {
namespace {

constexpr std::chrono::seconds kCheckTimeMin{20};
constexpr std::chrono::milliseconds kCheckTimePerGroup{100};

// Empty if there is nothing to check, as for offsets that have outlived their topic.
std::optional<Findings::State> state_of_unchecked(const Error& error) {
  if (error.code == Errc::timeout || error.code == Errc::unavailable) return Findings::State::failed;
  if (error.code == Errc::permission_denied || error.code == Errc::unauthenticated) return Findings::State::warning;
  if (error.code == Errc::corrupt) return Findings::State::warning;
  return std::nullopt;
}

const char* remedy_for(const Error& error) {
  if (error.code == Errc::corrupt) return "check these groups with mqadmin, and report the broker's version as a bug";
  return state_of_unchecked(error) == Findings::State::failed ? "run this check again when the brokers respond in time"
                                                              : "use an administrator's --access-key and --secret-key";
}

void add_unchecked(const std::string& what, const Error& error, Findings& findings) {
  const auto state = state_of_unchecked(error);
  if (!state) return;
  findings.add(*state, "consumer groups", fmt::format("not checked: {}: {}", what, error.message), remedy_for(error));
}

// Returns the first error.
boost::asio::awaitable<Result<void>> read_master(std::shared_ptr<rocketmq::Cluster> cluster, MasterGroups& master) {
  auto offsets = co_await stored_offsets(*cluster, master.address);
  if (offsets) master.offsets = std::move(*offsets);
  auto groups = co_await rocketmq::read_broker_groups(cluster, master.address);
  if (groups) master.groups = std::move(*groups);
  if (!offsets) co_return std::unexpected(offsets.error());
  if (!groups) co_return std::unexpected(groups.error());
  co_return Result<void>();
}

boost::asio::awaitable<Result<Findings>> out_of_check_time() { co_return fail(Errc::timeout, "the check timed out"); }

}  // namespace

Result<wire::ConsumerConnection> MasterGroups::members_of(const std::string& group) const {
  const auto found = groups.find(group);
  if (found == groups.end()) return fail(Errc::not_found, "{} does not list the group", name);
  return found->second.members;
}

boost::asio::awaitable<Result<wire::ConsumerOffsets>> stored_offsets(rocketmq::Cluster& cluster, std::string address) {
  wire::Command request = wire::make_request(wire::request_code::kGetAllConsumerOffset);
  const auto response = co_await cluster.call_ok(address, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  co_return wire::decode_body<wire::ConsumerOffsets>(response->body);
}

boost::asio::awaitable<std::vector<MasterGroups>> read_master_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                     wire::ClusterInfo info, Findings& findings) {
  std::vector<MasterGroups> masters;
  for (const auto& [name, broker] : info.broker_addr_table) {
    if (const std::string* address = rocketmq::master_of(broker))
      masters.push_back({name, *address, broker.broker_addrs.size() > 1});
  }
  std::vector<boost::asio::awaitable<Result<void>>> reads;
  reads.reserve(masters.size());
  for (MasterGroups& master : masters) reads.push_back(read_master(cluster, master));
  const auto results = co_await rocketmq::gather(cluster->io(), std::move(reads));
  for (std::size_t i = 0; i < masters.size(); ++i) {
    if (!results[i]) add_unchecked("the groups of " + masters[i].name, results[i].error(), findings);
  }
  co_return masters;
}

boost::asio::awaitable<void> check_groups(boost::asio::io_context& io, std::string subject,
                                          std::vector<std::string> groups,
                                          rocketmq::IndexedWork<Result<Findings>> check, Findings& findings) {
  constexpr std::size_t kNamedMax = 3;
  auto deadline = std::chrono::steady_clock::now() + kCheckTimeMin;
  rocketmq::IndexedWork<Result<Findings>> in_time = [&](std::size_t i) {
    if (std::chrono::steady_clock::now() >= deadline) return out_of_check_time();
    deadline += kCheckTimePerGroup;
    return check(i);
  };
  const auto results = co_await rocketmq::for_each(io, groups.size(), rocketmq::kGroupsInFlightMax, std::move(in_time));
  struct Unchecked {
    Error first;
    std::vector<std::string> groups{};
  };
  std::map<Findings::State, Unchecked> unchecked;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (results[i]) {
      findings.append(*results[i]);
    } else if (const auto state = state_of_unchecked(results[i].error())) {
      unchecked.try_emplace(*state, Unchecked{results[i].error()}).first->second.groups.push_back(groups[i]);
    }
  }
  for (const auto& [state, left] : unchecked)
    add_unchecked(fmt::format("{} of {}", subject, list_text(left.groups, kNamedMax)), left.first, findings);
}

}  // namespace gantry::doctor
