#include "capture/nftables.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstring>
#include <string>
#include <system_error>
#include <vector>

namespace gantry::capture {
namespace {

constexpr std::string_view kTable = "gantry_sidecar";
constexpr std::string_view kChain = "output";
constexpr std::int32_t kPriority = -110;             // Before other destination NAT, at -100, such as a service mesh's.
constexpr std::uint32_t kDestinationPortOffset = 2;  // In the TCP header.

template <class T>
std::string bytes_of(const T& value) {
  const auto bytes = std::bit_cast<std::array<char, sizeof(T)>>(value);
  return {bytes.begin(), bytes.end()};
}

std::string attribute(unsigned type, const std::string& payload) {
  const nlattr header{static_cast<std::uint16_t>(sizeof(nlattr) + payload.size()), static_cast<std::uint16_t>(type)};
  std::string out = bytes_of(header) + payload;
  out.resize((out.size() + 3) / 4 * 4);
  return out;
}

std::string number(unsigned type, std::uint32_t value) { return attribute(type, bytes_of(htonl(value))); }
std::string name(unsigned type, std::string_view text) { return attribute(type, std::string(text) + '\0'); }
std::string nested(unsigned type, const std::string& attributes) { return attribute(type | NLA_F_NESTED, attributes); }

std::string expression(std::string_view kind, const std::string& attributes) {
  return nested(NFTA_LIST_ELEM, name(NFTA_EXPR_NAME, kind) + nested(NFTA_EXPR_DATA, attributes));
}

// These expressions pass their values through register 1.
std::string load_meta(nft_meta_keys key) {
  return expression("meta", number(NFTA_META_KEY, key) + number(NFTA_META_DREG, NFT_REG_1));
}

std::string load_destination_port() {
  return expression("payload", number(NFTA_PAYLOAD_DREG, NFT_REG_1) +
                                   number(NFTA_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER) +
                                   number(NFTA_PAYLOAD_OFFSET, kDestinationPortOffset) +
                                   number(NFTA_PAYLOAD_LEN, sizeof(std::uint16_t)));
}

std::string compare(nft_cmp_ops operation, const std::string& value) {
  return expression("cmp", number(NFTA_CMP_SREG, NFT_REG_1) + number(NFTA_CMP_OP, operation) +
                               nested(NFTA_CMP_DATA, attribute(NFTA_DATA_VALUE, value)));
}

std::string redirect_to(std::uint16_t port) {
  const std::string value = nested(NFTA_IMMEDIATE_DATA, attribute(NFTA_DATA_VALUE, bytes_of(htons(port))));
  return expression("immediate", number(NFTA_IMMEDIATE_DREG, NFT_REG_1) + value) +
         expression("redir", number(NFTA_REDIR_REG_PROTO_MIN, NFT_REG_1));
}

std::string message(unsigned type, unsigned flags, const nfgenmsg& subsystem, const std::string& attributes) {
  nlmsghdr header{};
  header.nlmsg_len = static_cast<std::uint32_t>(sizeof(header) + sizeof(subsystem) + attributes.size());
  header.nlmsg_type = static_cast<std::uint16_t>(type);
  header.nlmsg_flags = static_cast<std::uint16_t>(flags | NLM_F_REQUEST);
  return bytes_of(header) + bytes_of(subsystem) + attributes;
}

// The kernel acknowledges each command.
std::string command(nf_tables_msg_types type, unsigned flags, const std::string& attributes) {
  return message((NFNL_SUBSYS_NFTABLES << 8U) | type, flags | NLM_F_ACK, {NFPROTO_INET, NFNETLINK_V0, 0}, attributes);
}

std::vector<std::string> commands_for(std::span<const Redirect> redirects, const Exemptions& exempt) {
  const std::string table = name(NFTA_TABLE_NAME, kTable);
  const std::string hook =
      number(NFTA_HOOK_HOOKNUM, NF_INET_LOCAL_OUT) + number(NFTA_HOOK_PRIORITY, static_cast<std::uint32_t>(kPriority));
  // An init container can run again. Creating the table first lets the deletion succeed either way.
  std::vector<std::string> commands{
      command(NFT_MSG_NEWTABLE, NLM_F_CREATE, table),
      command(NFT_MSG_DELTABLE, 0, table),
      command(NFT_MSG_NEWTABLE, NLM_F_CREATE, table),
      command(NFT_MSG_NEWCHAIN, NLM_F_CREATE,
              name(NFTA_CHAIN_TABLE, kTable) + name(NFTA_CHAIN_NAME, kChain) + name(NFTA_CHAIN_TYPE, "nat") +
                  nested(NFTA_CHAIN_HOOK, hook)),
  };
  for (const Redirect& redirect : redirects) {
    const std::string rule = load_meta(NFT_META_SKUID) + compare(NFT_CMP_NEQ, bytes_of(exempt.sidecar_user)) +
                             compare(NFT_CMP_NEQ, bytes_of(exempt.mesh_user)) + load_meta(NFT_META_MARK) +
                             compare(NFT_CMP_NEQ, bytes_of(exempt.mesh_mark)) + load_meta(NFT_META_L4PROTO) +
                             compare(NFT_CMP_EQ, bytes_of(std::uint8_t{IPPROTO_TCP})) + load_destination_port() +
                             compare(NFT_CMP_EQ, bytes_of(htons(redirect.from_port))) + redirect_to(redirect.to_port);
    commands.push_back(
        command(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND,
                name(NFTA_RULE_TABLE, kTable) + name(NFTA_RULE_CHAIN, kChain) + nested(NFTA_RULE_EXPRESSIONS, rule)));
  }
  return commands;
}

// Returns 0 or an errno. The kernel handles the batch within send(), so its responses are already queued afterwards.
int run_transaction(int socket, const std::vector<std::string>& commands) {
  const nfgenmsg subsystem{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)};
  std::string batch = message(NFNL_MSG_BATCH_BEGIN, 0, subsystem, {});
  for (const std::string& one : commands) batch += one;
  batch += message(NFNL_MSG_BATCH_END, 0, subsystem, {});
  if (::send(socket, batch.data(), batch.size(), 0) < 0) return errno;

  struct Acknowledgement {
    nlmsghdr header;
    nlmsgerr result;
  };
  for (std::size_t count = 0;; ++count) {
    Acknowledgement response{};  // One per datagram. The rest of a longer one repeats the request.
    if (::recv(socket, &response, sizeof(response), MSG_DONTWAIT) < 0)
      return errno == EAGAIN && count >= commands.size() ? 0 : errno;
    if (response.header.nlmsg_type != NLMSG_ERROR) return EPROTO;
    if (response.result.error != 0) return -response.result.error;
  }
}

}  // namespace

Result<void> install_redirects(std::span<const Redirect> redirects, const Exemptions& exempt) {
  const std::vector<std::string> commands = commands_for(redirects, exempt);
  const int socket = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
  const int error = socket < 0 ? errno : run_transaction(socket, commands);
  if (socket >= 0) ::close(socket);
  if (error == 0) return {};
  if (error == EPERM) return fail(Errc::permission_denied, "capture needs the capability NET_ADMIN");
  return fail(Errc::unavailable,
              "cannot add the nftables rules ({}); capture needs Linux 5.2 or later with nftables NAT",
              std::generic_category().message(error));
}

}  // namespace gantry::capture
