// The calls that settle a received message: acknowledge it, delay it, or make it a dead letter.
#include <algorithm>
#include <utility>

#include "messaging/lite.h"
#include "messaging_server/handlers.h"
#include "net/clock.h"

namespace gantry::messaging_server {
namespace {

using messaging::Lease;
using Claim = Leases::Claim;

template <class Request>
Outcome<Lease> stated_lease(const Client& client, const Request& request, const std::string& handle,
                            const std::string& lite_topic) {
  auto group = client.group_name(request.group());
  if (!group) return std::unexpected(group.error());
  auto topic = client.topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  auto receipt = messaging::decode_receipt(handle);
  if (!receipt) return std::unexpected(receipt.error());
  // Handles of Apache's proxy lack the lite topic.
  if (receipt->lite_topic.empty() && !lite_topic.empty() && client.is_lite != false &&
      messaging::is_ordered(*receipt)) {
    if (auto valid = messaging::check_lite_topic(lite_topic); !valid) return std::unexpected(valid.error());
    receipt->lite_topic = lite_topic;
  }
  return Lease{std::move(*group), std::move(*topic), std::move(*receipt)};
}

// Brokers report success for a late request, whether or not it still has an effect.
Outcome<void> check_not_expired(const messaging::Receipt& receipt) {
  const std::int64_t late_ms = net::unix_now_ms() - receipt.expires_ms();
  if (late_ms < 0) return {};  // A broker can deliver the message again in the millisecond of the expiry.
  return reject(v2::INVALID_RECEIPT_HANDLE,
                "receipt handle is expired, for {} ms, so the message can be delivered again", late_ms);
}

// Clients repeat a request after any other failure.
bool is_final(const Outcome<void>& outcome) { return outcome || outcome.error().code == v2::INVALID_RECEIPT_HANDLE; }

void end_claim(Leases& leases, const Claim& claim, const Outcome<void>& outcome) {
  if (is_final(outcome)) return leases.on_settled(claim);
  leases.on_failed(claim);
}

void respond_with_receipt(rpc::Call& call, const std::string& handle, const Outcome<void>& outcome) {
  v2::ChangeInvisibleDurationResponse result;
  result.set_receipt_handle(handle);  // The Java client adopts it before it looks at the status.
  messaging::set_ok(*result.mutable_status());
  if (!outcome) messaging::set_failure(*result.mutable_status(), outcome.error());
  respond(call, result);
}

void delay(const ClientPtr& client, const CallPtr& call, Claim claim, const std::string& handle, std::int64_t delay_ms,
           bool suspends) {
  const Outcome<void> in_time = check_not_expired(claim.lease.receipt);
  const bool is_sent = in_time || (claim.may_be_renewed && messaging::is_ordered(claim.lease.receipt));
  wire::Command request = messaging::change_invisible_request(claim.lease, delay_ms);
  if (suspends) request.fields.add("suspend", "true");  // The next delivery is not a further attempt.
  auto finish = [client, call, claim = std::move(claim), handle, delay_ms, in_time](const wire::Command* response) {
    Outcome<messaging::Receipt> changed = response != nullptr
                                              ? messaging::changed_receipt(claim.lease.receipt, *response)
                                              : std::unexpected(in_time.error());
    if (changed) {
      client->leases->on_delayed(claim, *changed);
      return respond_with_receipt(*call, messaging::encode_receipt(*changed), {});
    }
    const Outcome<void> failure = std::unexpected(std::move(changed.error()));
    if (is_final(failure)) {
      client->leases->on_settled(claim, delay_ms);
    } else {
      client->leases->on_failed(claim);
    }
    respond_with_receipt(*call, handle, is_final(failure) && claim.may_be_renewed ? Outcome<void>() : failure);
  };
  if (!is_sent) return finish(nullptr);
  client->peer->call(std::move(request), [finish = std::move(finish)](wire::Command&& response) { finish(&response); });
}

struct AckBatch {
  CallPtr call;
  v2::AckMessageResponse response;
  int remaining = 0;

  void complete(int index, const Outcome<void>& outcome) {
    v2::Status& status = *response.mutable_entries(index)->mutable_status();
    if (outcome) {
      messaging::set_ok(status);
    } else {
      messaging::set_failure(status, outcome.error());
    }
    if (--remaining > 0) return;
    const auto differs = [&](const v2::AckMessageResultEntry& entry) { return entry.status().code() != status.code(); };
    *response.mutable_status() = status;
    if (std::ranges::any_of(response.entries(), differs))
      messaging::set_failure(*response.mutable_status(), {v2::MULTIPLE_RESULTS, "see the status of each entry"});
    respond(*call, response);
  }
};

}  // namespace

Outcome<std::int64_t> invisible_ms_of(const v2::Time& duration, std::int64_t ms_min) {
  constexpr std::int64_t kMsMax = std::int64_t{12} * 3'600'000;
  const std::int64_t ms = messaging::to_ms(duration);
  if (ms >= ms_min && ms <= kMsMax) return ms;
  return reject(v2::ILLEGAL_INVISIBLE_TIME, "the invisibleTime is too {}: expected {} ms to 12 hours, got {} ms",
                ms < ms_min ? "small" : "large", ms_min, ms);
}

Outcome<void> ack_message(const ClientPtr& client, const CallPtr& call, v2::AckMessageRequest& request) {
  constexpr int kEntriesMax = 1'024;
  if (request.entries().empty() || request.entries_size() > kEntriesMax)
    return reject(v2::BAD_REQUEST, "expected 1 to {} entries, got {}", kEntriesMax, request.entries_size());
  const auto batch = std::make_shared<AckBatch>(AckBatch{.call = call, .remaining = request.entries_size()});
  for (int index = 0; index < request.entries_size(); ++index) {
    v2::AckMessageEntry& entry = *request.mutable_entries(index);
    auto lease = stated_lease(*client, request, entry.receipt_handle(), entry.lite_topic());
    v2::AckMessageResultEntry& result = *batch->response.add_entries();
    result.set_message_id(std::move(*entry.mutable_message_id()));
    result.set_receipt_handle(std::move(*entry.mutable_receipt_handle()));
    if (!lease) {
      batch->complete(index, std::unexpected(lease.error()));
      continue;
    }
    client->leases->claim(client, std::move(*lease), [client, batch, index](Claim claim) {
      // A late request is not passed on, so that the message returns as the response says. A lease that is held here
      // has not expired by this process's own clock, whatever the broker's says.
      if (const auto in_time = check_not_expired(claim.lease.receipt);
          !in_time && !claim.is_held && !claim.may_be_renewed) {
        end_claim(*client->leases, claim, in_time);
        return batch->complete(index, in_time);
      }
      wire::Command ack = messaging::ack_request(claim.lease);
      client->peer->call(std::move(ack), [client, batch, index, claim = std::move(claim)](wire::Command&& response) {
        const Outcome<void> outcome = messaging::lease_outcome(response);
        end_claim(*client->leases, claim, outcome);
        batch->complete(index, outcome);
      });
    });
  }
  return {};
}

Outcome<void> change_invisible_duration(const ClientPtr& client, const CallPtr& call,
                                        v2::ChangeInvisibleDurationRequest& request) {
  const auto invisible_ms = invisible_ms_of(request.invisible_duration(), 0);
  if (!invisible_ms) return std::unexpected(invisible_ms.error());
  auto lease = stated_lease(*client, request, request.receipt_handle(), request.lite_topic());
  if (!lease) return std::unexpected(lease.error());
  client->leases->claim(
      client, std::move(*lease),
      [client, call, handle = request.receipt_handle(), ms = *invisible_ms, suspends = request.suspend()](Claim claim) {
        delay(client, call, std::move(claim), handle, ms, suspends);
      });
  return {};
}

// Clients repeat this call until it succeeds, and each try would add a dead letter. It therefore succeeds once the copy
// is stored, even if the receipt has expired.
Outcome<void> forward_to_dead_letters(const ClientPtr& client, const CallPtr& call,
                                      v2::ForwardMessageToDeadLetterQueueRequest& request) {
  auto lease = stated_lease(*client, request, request.receipt_handle(), request.lite_topic());
  if (!lease) return std::unexpected(lease.error());
  client->leases->claim(client, std::move(*lease), [client, call](const Claim& claim) {
    move_to_dead_letters(client->peer, claim.lease, [client, call, claim](const Outcome<void>& moved) {
      end_claim(*client->leases, claim, moved);
      respond_with_status(*call, is_final(moved) ? Outcome<void>() : moved);
    });
  });
  return {};
}

}  // namespace gantry::messaging_server
