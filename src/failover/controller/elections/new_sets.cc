#include "controller/elections/new_sets.h"

#include <algorithm>
#include <utility>

#include "replication/checks.h"
#include "replication/limits.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kStartOf2026S = 1'767'225'600;
// Catching up with the brokers imports a set again, so its epochs must stay below the limit of imports.
constexpr std::int64_t kFirstMasterEpochMax = replication::kImportedEpochMax - (1 << 20);

replication::ImportReplicaSet import_of_first_broker(const replication::ApplyBrokerId& application,
                                                     std::int64_t wall_ms) {
  const std::string address(replication::address_in(application.check_code));
  return {.cluster_name = application.cluster_name,
          .broker_name = application.broker_name,
          .next_broker_id = application.broker_id + 1,
          .master_epoch = first_master_epoch(wall_ms) - 1,
          .members = {{application.broker_id, address, application.check_code}}};
}

}  // namespace

std::int32_t first_master_epoch(std::int64_t wall_ms) {
  return static_cast<std::int32_t>(
      std::clamp<std::int64_t>((wall_ms / 1'000) - kStartOf2026S, 1, kFirstMasterEpochMax));
}

void request_broker_id(Replica& replica, replication::ApplyBrokerId application, Writes::Done done) {
  const replication::State& state = replica.state();
  const bool creates_set = state.find(application.broker_name) == nullptr &&
                           application.broker_id == state.next_broker_id({}, application.broker_name).next_broker_id;
  if (!creates_set) return replica.request(std::move(application), std::move(done));
  replication::ImportReplicaSet creation = import_of_first_broker(application, replica.wall_ms());
  replica.request(std::move(creation), [&replica, application = std::move(application),
                                        done = std::move(done)](const Result<replication::Applied>& applied) mutable {
    if (!applied || applied->outcome.verdict == replication::Verdict::success) return done(applied);
    // Another broker came first, or the application is invalid. The broker needs the verdict on its own request.
    replica.request(std::move(application), std::move(done));
  });
}

}  // namespace gantry::controller
