#include "cli/commands/group_switch.h"

#include "cli/connection.h"
#include "cli/output.h"
#include "cli/values.h"
#include "cli/verb.h"
#include "proxy/admin/group_switch.h"

namespace gantry::cli {
namespace {

struct GroupSwitchOptions : proxy::SwitchRequest {
  ConnectionOptions connection;
  Format format = Format::table;
};

boost::asio::awaitable<int> switch_group(const GroupSwitchOptions& options,
                                         std::shared_ptr<rocketmq::Cluster> cluster) {
  const auto consumers = co_await proxy::run_group_switch(options, std::move(cluster));
  if (!consumers) co_return report(consumers.error());
  print_object(boost::json::object{{"group", options.group}, {"mode", options.to}, {"consumers", *consumers}},
               options.format);
  co_return kDone;
}

}  // namespace

void declare_group_switch(CLI::App& group, Invocation& invocation) {
  auto options = std::make_shared<GroupSwitchOptions>();
  CLI::App& command = declare_verb(group, "switch", "switch a running group behind proxies between pull and POP",
                                   options, invocation, &switch_group);
  add_group(command, "group,--group,-g", options->group, "consumer group")->required();
  command.add_option("--to", options->to, "how the proxies serve the group")
      ->required()
      ->check(CLI::IsMember({"pop", "pull"}));
  CLI::Option* orderly =
      command.add_flag("--orderly", options->is_orderly, "keep the order within each queue, also for pull consumers");
  command.add_flag("--unordered", options->is_unordered, "declare that the group's pull consumers need no order")
      ->excludes(orderly);
  command.add_flag("--force", options->is_forced, "convert a group that fails the check, and refuse no later consumer");
  add_duration(command, "--timeout", options->timeout,
               "time for the consumers to finish their messages (default: 2m without progress)")
      ->each([options](const std::string&) { options->extends_timeout = false; });
}

}  // namespace gantry::cli
