#include "cli/commands/controller_recover.h"

#include <boost/asio/co_spawn.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/exit_code.h"
#include "base/parse_number.h"
#include "base/shell_word.h"
#include "cli/commands/controller_requests.h"
#include "controller/maintenance/set_status.h"
#include "controller/membership/backup.h"
#include "controller/membership/recovery.h"
#include "controller/storage/directory_lock.h"
#include "doctor/controller_group.h"
#include "net/clock.h"
#include "net/endpoint.h"
#include "rocketmq/cluster.h"
#include "rocketmq/identity.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace fs = std::filesystem;

struct RecoverOptions {
  std::string from, to, group, self, address;
  ConnectionOptions connection;
  bool force = false;
};

constexpr std::string_view kRecoverRisk =
    "recover --force makes a new group out of the directory of one controller. Lost is what was acknowledged without "
    "it: "
    "masters that were elected since, with messages that went to them alone, and brokers that came. If the other "
    "directories "
    "can be brought back, bring them back instead: then nothing is lost. Use it only when a majority of them is gone "
    "for good, "
    "with the directory that goes furthest (it says up to which entry of which term), and never start the others again";

// One that answers could still vote, or elect masters of its own.
Result<void> nobody_answers(const raft::Members& members, const ConnectionOptions& connection) {
  std::string addresses;
  for (const raft::Member& member : members.list) addresses += (addresses.empty() ? "" : ";") + member.address;
  asio::io_context io(1);
  auto client = controller_client(io, addresses, connection);
  if (!client) return std::unexpected(client.error());
  Result<void> result;
  const auto look = [&]() -> asio::awaitable<void> {
    const auto answers = co_await doctor::ask_nodes((*client)->remoting(), (*client)->endpoints(), doctor::kStatusWithin);
    for (const doctor::NodeAnswer& one : answers) {
      if (one.status) {
        result = fail(Errc::already_exists,
                      "a controller still runs at {}: stop all of the old group first, the survivor too", one.address);
      }
    }
    (*client)->stop();
  };
  asio::co_spawn(io, look(), [&](std::exception_ptr escaped) {
    if (escaped) result = fail(Errc::internal, "asking the old members threw");
    (*client)->stop();
  });
  io.run();
  return result;
}

int found_group(controller::Survivor survivor, const RecoverOptions& options) {
  if (auto alone = nobody_answers(survivor.members, options.connection); !alone) return report(alone.error());
  auto raised = controller::as_unconfirmed(survivor.state, net::unix_now_ms());
  if (!raised) return report(raised.error());
  survivor.state = std::move(*raised);

  const std::string& self = options.self.empty() ? survivor.identity.name : options.self;
  controller::NewGroup group{options.to, options.group, self, options.address};
  for (const raft::Member& member : survivor.members.list) {
    if (group.address.empty() && member.name == group.self) group.address = member.address;
  }
  if (!net::parse_endpoint(group.address))
    return report({Errc::invalid_argument, "expected --address HOST:PORT, where its peers will find it"});
  if (auto founded = controller::found_anew(survivor, group); !founded) return report(founded.error());

  print(fmt::format("group {} begins with {}, node {}: {} replica sets, all that {} had up to entry {} of term {}\n",
                    group.group, group.self, survivor.free_id, survivor.state.sets().size(), options.from,
                    survivor.last.index, survivor.last.term));
  if (survivor.not_known_committed > 0) {
    print(fmt::format("the last {} entries are in it although this node did not note that a majority had them\n",
                      survivor.not_known_committed));
  }
  print(fmt::format(
      "start it:         gantry controller --group {0} --self {1} --peers {4} --data {3}\n"
      "                  with a controller.properties: controllerDLegerGroup (or jRaftGroupId) {6} in it, and --data "
      "{3} "
      "beside\n"
      "                  --properties; as it is, it starts the old group again\n"
      "then each other:  gantry controller --join --group {0} --self NAME --peers {5} --data "
      "EMPTY\n"
      "                  gantry controller members add NAME-HOST:PORT --endpoints {2}\n"
      "then check:       gantry controller status --endpoints {2}\n"
      "                  each set gets its master when its brokers confirm it; an alert shows where you must help\n",
      as_shell_word(group.group), as_shell_word(group.self), as_shell_word(fmt::to_string(group.address)),
      as_shell_word(options.to), as_shell_word(fmt::format("{}-{}", group.self, group.address)),
      as_shell_word(fmt::format("{}-{};NAME-HOST:PORT", group.self, group.address)), group.group));
  return kDone;
}

int recover(RecoverOptions options) {
  while (options.to.size() > 1 && options.to.ends_with('/')) options.to.pop_back();  // others are made beside it
  if (!options.force) {
    print_error(kRecoverRisk);
    return kUsage;
  }
  std::error_code error;
  if (fs::exists(options.to, error) && !fs::is_empty(options.to, error))
    return report({Errc::invalid_argument, fmt::format("--to: {} is not empty", options.to)});
  const auto stopped = controller::DirectoryLock::take(options.from);
  if (!stopped) return report(in_context("--from", stopped.error()));
  // reading a log counts its openings, and repairs its end: not in the only copy that there is
  const std::string copy = options.to + ".copy";
  fs::remove_all(copy, error);
  fs::copy(options.from, copy, fs::copy_options::recursive, error);
  if (error) return report({Errc::invalid_argument, fmt::format("--from: {}: {}", options.from, error.message())});
  auto survivor = controller::read_survivor(copy);
  fs::remove_all(copy, error);
  if (!survivor) return report(survivor.error());
  return found_group(std::move(*survivor), options);
}

Result<controller::Survivor> read_backup(std::string_view bytes) {
  const auto backup = controller::decode_backup(bytes);
  if (!backup) return std::unexpected(backup.error());
  return controller::survivor_of(*backup);
}

int restore_backup(RecoverOptions options) {
  while (options.to.size() > 1 && options.to.ends_with('/')) options.to.pop_back();
  std::error_code error;
  std::ifstream file(options.from, std::ios::binary);
  if (!fs::is_regular_file(options.from, error) || !file)
    return report({Errc::invalid_argument, fmt::format("--from: {} is not a readable file", options.from)});
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  auto survivor = read_backup(bytes);
  if (!survivor) return report(in_context(options.from, survivor.error()));
  return found_group(std::move(*survivor), options);
}

asio::awaitable<Result<std::string>> download_backup(ClientPtr client, std::string address) {
  std::string bytes, next_page;
  while (true) {
    wire::Command request = wire::make_request(wire::request_code::kGantryControllerBackup);
    request.body = next_page;
    auto page = co_await client->remoting().call(address, std::move(request), kAnswerWithin);
    if (!page) co_return std::unexpected(page.error());
    if (page->code != wire::response_code::kSuccess)
      co_return std::unexpected(rocketmq::error_of_response(*page, "controller " + address));
    bytes += page->body;
    if (page->body.empty() || bytes.size() >= parse_number<std::size_t>(page->fields.get("bytes")).value_or(0))
      co_return bytes;
    next_page = fmt::format("{} {}", page->fields.get("id"), bytes.size());
  }
}

struct BackupOptions {
  ControllersOptions controllers;
  std::string file;
};

asio::awaitable<void> warn_of_absent_brokers(ClientPtr client) {
  constexpr int kWarningsMax = 20;
  const auto sets = co_await list_replica_sets(client);
  if (!sets) co_return;
  int warnings = 0;
  for (const auto& listed : *sets) {
    const controller::SetStatus set = controller::set_status_of(listed);
    const std::string advice = controller::absent_broker_advice(set, client->endpoints().front());
    if (!advice.empty() && ++warnings <= kWarningsMax) print_error(fmt::format("warning: {}: {}", set.name, advice));
  }
  if (warnings > kWarningsMax) print_error(fmt::format("warning: {} more sets have such a broker", warnings - kWarningsMax));
}

asio::awaitable<int> save_backup(const BackupOptions& options, ClientPtr client) {
  Result<std::string> bytes = fail(Errc::unavailable, "no endpoints");
  for (const std::string& address : client->endpoints()) {
    bytes = co_await download_backup(client, address);
    if (bytes) break;
  }
  if (!bytes) co_return report(bytes.error());
  const auto saved = read_backup(*bytes);
  if (!saved) co_return report(saved.error());
  if (auto written = controller::write_backup(options.file, *bytes); !written) co_return report(written.error());
  print_object({{"file", options.file},
                {"group", saved->identity.group},
                {"index", saved->last.index},
                {"sets", saved->state.sets().size()},
                {"bytes", bytes->size()}},
               options.controllers.format);
  co_await warn_of_absent_brokers(client);
  co_return kDone;
}

void declare_backup_and_restore(CLI::App& controller, Invocation& invocation) {
  auto saving = std::make_shared<BackupOptions>();
  CLI::App& backup = *controller.add_subcommand("backup", "save the state of a running group to a file");
  backup.add_option("file", saving->file, "file to write; an existing one is replaced only by a complete backup")
      ->required();
  add_controller_options(backup, saving->controllers);
  backup.callback([saving, &invocation] {
    invocation.run = [saving] {
      return run_with_controllers(saving->controllers,
                                  [&](ClientPtr client) { return save_backup(*saving, std::move(client)); });
    };
  });

  auto options = std::make_shared<RecoverOptions>();
  CLI::App& restore = *controller.add_subcommand("restore", "create the first member of a new group from a backup");
  restore.add_option("--from", options->from, "file written by `gantry controller backup`")->required();
  restore.add_option("--to", options->to, "data directory to create")->required();
  restore.add_option("--group", options->group, "name of the new group; must differ from the old name")->required();
  restore.add_option("--self", options->self, "name of the member (default: the first of the old group)");
  restore.add_option("--address", options->address, "HOST:PORT of the member (default: as in the old group)");
  add_security_options(restore, options->connection);
  restore.callback([options, &invocation] { invocation.run = [options] { return restore_backup(*options); }; });
}

}  // namespace

void declare_controller_recover(CLI::App& controller, Invocation& invocation) {
  auto options = std::make_shared<RecoverOptions>();
  CLI::App& command =
      *controller.add_subcommand("recover", "rebuild the group from one surviving node after permanent loss of quorum");
  command.add_option("--from", options->from, "data directory of the surviving node (not modified)")->required();
  command.add_option("--to", options->to, "data directory to create for the new group's first member")->required();
  command.add_option("--group", options->group, "name of the new group; must differ from the old name")->required();
  command.add_option("--address", options->address, "HOST:PORT of the first member (default: as in the old group)");
  command.add_flag("--force", options->force, "accept possible data loss (otherwise only the risk is printed)");
  add_security_options(command, options->connection);
  command.callback([options, &invocation] { invocation.run = [options] { return recover(*options); }; });
  declare_backup_and_restore(controller, invocation);
}

}  // namespace gantry::cli
