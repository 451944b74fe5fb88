// Our own request 19015, for `gantry controller backup`. Without a body it takes a backup, which includes every write
// that was acknowledged before. A backup can exceed a frame, so the response has its first page, with the fields "id"
// and "bytes". The body "ID OFFSET" requests a later page. A node keeps only its latest backup, until the last page is
// read.
#include "base/parse_number.h"
#include "controller/config/config.h"
#include "controller/forwarding/answers.h"
#include "controller/forwarding/directory.h"
#include "controller/handlers/handlers.h"
#include "controller/membership/backup.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr std::size_t kBackupPageBytes = 1 << 20;

std::string backup_of(const ControllerContext& controller) {
  const Replica& replica = controller.replica;
  Backup backup{.group = controller.config.group,
                .highest_node_id = replica.members().highest_id,
                .index = replica.applied(),
                .term = replica.leadership().term,
                .taken_at_ms = replica.wall_ms(),
                .snapshot = replica.encode_state()};
  for (const raft::Member& member : replica.members().list) {
    backup.names.emplace_back(controller.directory.name_of(member.id));
    backup.addresses.push_back(member.address);
  }
  return encode_backup(backup);
}

void send_backup_page(PendingBackup& pending, std::size_t offset, remoting::Reply& reply) {
  wire::Command response;
  response.code = wire::response_code::kSuccess;
  response.fields.add("id", std::to_string(pending.id));
  response.fields.add("bytes", std::to_string(pending.bytes.size()));
  response.body = pending.bytes.substr(offset, kBackupPageBytes);
  if (offset + kBackupPageBytes >= pending.bytes.size()) std::string().swap(pending.bytes);
  reply.send(std::move(response));
}

}  // namespace

void handle_get_backup(ControllerContext& controller, remoting::Request&& request) {
  const std::string_view body = request.command.body;
  if (body.empty()) {
    return controller.replica.read([reply = std::move(request.reply), &controller](const Result<void>& ready) mutable {
      if (!ready) return refuse(reply, ready.error());
      controller.backup = {controller.backup.id + 1, backup_of(controller)};
      send_backup_page(controller.backup, 0, reply);
    });
  }
  const std::size_t space = body.find(' ');
  const auto id = parse_number<std::uint64_t>(body.substr(0, space));
  const auto offset = parse_number<std::size_t>(space == std::string_view::npos ? "" : body.substr(space + 1));
  if (!id || !offset) return refuse(request.reply, {Errc::invalid_argument, "expected a backup's id and an offset"});
  if (*id != controller.backup.id || *offset >= controller.backup.bytes.size())
    return refuse(request.reply, {Errc::unavailable, "another backup has replaced this one; try again"});
  send_backup_page(controller.backup, *offset, request.reply);
}

}  // namespace gantry::controller
