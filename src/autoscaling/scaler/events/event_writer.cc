#include "scaler/events/event_writer.h"

#include <spdlog/spdlog.h>

#include <boost/asio/ip/host_name.hpp>

#include "http/percent_encoding.h"
#include "net/clock.h"
#include "prometheus/text_writer.h"
#include "rocketmq/identity.h"
#include "scaler/events/redaction.h"
#include "scaler/events/resize_event.h"

namespace gantry::scaler {

EventWriter::EventWriter(std::shared_ptr<kube_api::Client> client, triggers::Credentials credentials)
    : client_(std::move(client)), credentials_(std::move(credentials)) {
  boost::system::error_code ignored;
  host_ = boost::asio::ip::host_name(ignored);
}

void EventWriter::start(const std::shared_ptr<ScaledObjects>& objects, ReplicaWatch& replicas) {
  objects->on_health([self = shared_from_this()](const ScaledObjectRef& ref, const TriggerRecord& record) {
    self->health_.observe(
        record, [&](const std::string& error) { return redact(error, secrets_of(ref.metadata, self->credentials_)); });
  });
  objects->on_delay([self = shared_from_this()](const ScaledObjectRef& ref, const TriggerRecord& record) {
    self->delays_.observe(
        record, [&](const std::string& text) { return redact(text, secrets_of(ref.metadata, self->credentials_)); });
  });
  replicas.on_resize([self = shared_from_this(), objects](const Resize& resize) {
    const std::int64_t now_ms = net::unix_now_ms();
    if (auto found = resize_event(resize, *objects, now_ms))
      self->queue_.push(std::move(found->event), now_ms + found->delay_ms);
  });
  scope_.spawn("the writer of Events", [self = shared_from_this(), &replicas] { return self->run(replicas); });
}

void EventWriter::stop() { scope_.cancel(); }

boost::asio::awaitable<void> EventWriter::run(ReplicaWatch& replicas) {
  auto pause = kPauseMin;
  while (!scope_.is_cancelled()) {
    const std::int64_t now_ms = net::unix_now_ms();
    for (ObjectEvent& event : health_.take_due(replicas.now(), now_ms)) queue_.push(std::move(event), now_ms);
    for (ObjectEvent& event : delays_.take_due(replicas.now(), now_ms)) queue_.push(std::move(event), now_ms);
    bool responsive = true;
    if (auto event = queue_.pop(now_ms)) responsive = co_await write(std::move(*event));
    pause = responsive ? kPauseMin : std::min(2 * pause, kPauseMax);
    co_await scope_.sleep(pause);
  }
}

boost::asio::awaitable<bool> EventWriter::write(ObjectEvent event) {
  std::string path = fmt::format("/api/v1/namespaces/{}/events", http::percent_encode(event.namespace_name));
  std::string body = event_json(event, host_);
  const Result<bool> created = co_await client_->create(std::move(path), std::move(body));
  if (created) {
    ++(*created ? written_ : duplicates_);
    co_return true;
  }
  if (scope_.is_cancelled()) co_return false;  // The shutdown has ended the request.
  const Errc code = created.error().code;
  if (log_limit_.admit()) {
    spdlog::warn("scaler: cannot write an Event on {}/{}: {}{}", event.namespace_name, event.object_name,
                 created.error().message,
                 code == Errc::permission_denied ? ". The scaler needs the permission to create events" : "");
  }
  // A refusal can concern one namespace only, so it must not slow down the others.
  if (code == Errc::permission_denied || code == Errc::not_found || code == Errc::invalid_argument) {
    ++refused_;
    co_return true;
  }
  ++retried_;
  queue_.push(std::move(event), net::unix_now_ms());
  co_return false;
}

std::string EventWriter::series() const {
  constexpr std::size_t kBytesMax = 4'096;
  prometheus::TextWriter writer(kBytesMax);
  writer.family("gantry_scaler_events_total", prometheus::SeriesType::counter, "Kubernetes Events, by outcome.");
  const auto sample = [&](std::string_view result, std::uint64_t count) {
    writer.sample(prometheus::labels({{"result", result}}), count);
  };
  sample("written", written_);
  sample("duplicate", duplicates_);
  sample("refused", refused_);
  sample("retried", retried_);
  sample("dropped", queue_.dropped());
  return writer.take();
}

}  // namespace gantry::scaler
