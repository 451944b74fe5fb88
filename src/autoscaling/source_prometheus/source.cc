#include "source_prometheus/source.h"

#include "net/clock.h"
#include "scrape/response_cache.h"
#include "source_prometheus/active_queries.h"
#include "source_prometheus/options.h"
#include "source_prometheus/query_result.h"
#include "source_prometheus/range_query.h"
#include "source_prometheus/tls_context.h"
#include "triggers/lost_parts.h"

namespace gantry::source_prometheus {
namespace {

using boost::asio::awaitable;
using std::chrono::milliseconds;
using triggers::Parsed;
using triggers::TriggerDefinition;

constexpr const char* kSourceName = "prometheus";
constexpr std::size_t kResponseBytesMax = 1 << 20;
constexpr std::size_t kTlsContextsMax = 512;  // then the cache is cleared
// An idle push trigger is polled ten times a second, far more often than Prometheus gets new samples.
constexpr milliseconds kQueryIntervalMin{1'000};
constexpr milliseconds kHistoryStep{15'000};  // As often as the HPA reads.

triggers::TriggerInfo info_of(const Options& options) {
  triggers::TriggerInfo info;
  info.source = kSourceName;
  info.metrics.push_back({kValueMetric, scaling::TargetType::average_value, options.threshold});
  info.activation_threshold = options.activation_threshold;
  info.addresses.push_back(options.address);
  info.subject = options.query;
  return info;
}

Parsed<triggers::TriggerInfo> describe(const TriggerDefinition& definition) {
  const auto options = parse_options(definition);
  if (!options) return std::unexpected(options.error());
  return info_of(*options);
}

class PrometheusSource : public triggers::Source, public std::enable_shared_from_this<PrometheusSource> {
 public:
  explicit PrometheusSource(const triggers::SourceContext& context)
      : context_(context),
        responses_(std::make_shared<scrape::ResponseCache>(
            context.io, std::max(kQueryIntervalMin, context.settings.reading_max_age))) {}

  Parsed<std::shared_ptr<triggers::Trigger>> bind(const TriggerDefinition& definition) override;
  void close_idle() override { responses_->evict(); }
  void stop() override { responses_->scope().cancel(); }

  // Called for every reading, so that rotated credentials take effect.
  Result<Options> apply_credentials(const TriggerDefinition& definition, const Options& options) const {
    if (options.credentials.empty()) return options;
    auto parameters =
        context_.credentials->parameters(options.credentials, {definition.object_namespace, {options.address}});
    if (!parameters) return std::unexpected(parameters.error());
    auto applied = parse_options(with_credentials(definition, std::move(*parameters)));
    if (applied) return std::move(*applied);
    return fail(Errc::invalid_argument, "credentials {}: {}", options.credentials,
                triggers::to_string(applied.error()));
  }

  awaitable<Result<triggers::TriggerRead>> query(Options options, milliseconds max_age, std::size_t key,
                                                 std::function<triggers::Scale()> find_scale) {
    http::GetOptions request;
    request.timeout = options.timeout.value_or(context_.settings.request_timeout);
    request.body_bytes_max = kResponseBytesMax;
    request.headers = options.headers;
    if (options.tls) {
      auto tls = tls_context(*options.tls);
      if (!tls) co_return std::unexpected(tls.error());
      request.tls = std::move(*tls);
    }
    const auto response = co_await responses_->get(options.url, request, std::max(max_age, kQueryIntervalMin));
    Result<std::optional<double>> result;
    if (response) {
      result = parse_query_result((*response)->status, (*response)->body);
    } else {
      result = std::unexpected(response.error());
    }
    if (active_.needs_history(key, options, result, find_scale, std::chrono::steady_clock::now())) {
      const auto last = co_await last_sample(options, std::move(request));
      active_.note_history(key, options, last, std::chrono::steady_clock::now());
    }
    const bool is_held = active_.holds(key, options, result, find_scale, std::chrono::steady_clock::now());
    triggers::TriggerRead read = reading_of(options, result, is_held);
    if (response) note_partial_response(options, (*response)->body, read);
    lost_parts_.expire(key, read, std::chrono::steady_clock::now());
    co_return read;
  }

 private:
  // Only a temporary failure is an error, so that a server without range queries can still scale a workload to zero.
  awaitable<Result<std::optional<ActiveQueries::Sample>>> last_sample(Options options, http::GetOptions request) {
    const std::int64_t now_ms = net::unix_now_ms();
    const TimeRange range{now_ms - milliseconds(triggers::kHoldForEvidence).count(), now_ms, kHistoryStep.count()};
    const auto response = co_await responses_->get(range_url(options, range), std::move(request), kQueryIntervalMin);
    if (!response) co_return std::unexpected(response.error());
    const auto history = parse_range_response((*response)->status, (*response)->body);
    if (!history && history.error().code == Errc::unavailable) co_return std::unexpected(history.error());
    const auto last = history ? history->last_point() : std::nullopt;
    if (!last) co_return std::nullopt;
    co_return ActiveQueries::Sample{last->value, milliseconds(std::max<std::int64_t>(0, now_ms - last->at_ms))};
  }

  // Contexts are cached because only requests with the same one share a response.
  Result<std::shared_ptr<net::TlsContext>> tls_context(const TlsOptions& options) {
    if (const auto found = tls_contexts_.find(options); found != tls_contexts_.end()) return found->second;
    auto context = make_tls_context(options);
    if (!context) return context;
    if (tls_contexts_.size() >= kTlsContextsMax) tls_contexts_.clear();
    tls_contexts_.emplace(options, *context);
    return context;
  }

  triggers::SourceContext context_;
  std::shared_ptr<scrape::ResponseCache> responses_;
  std::map<TlsOptions, std::shared_ptr<net::TlsContext>> tls_contexts_;
  ActiveQueries active_;
  triggers::LostParts lost_parts_;
};

class PrometheusTrigger : public triggers::Trigger {
 public:
  PrometheusTrigger(std::shared_ptr<PrometheusSource> source, TriggerDefinition definition, Options options)
      : Trigger(info_of(options)),
        source_(std::move(source)),
        definition_(std::move(definition)),
        options_(std::move(options)) {}

  awaitable<Result<triggers::TriggerRead>> read(milliseconds max_age) override {
    auto options = source_->apply_credentials(definition_, options_);
    if (!options) co_return std::unexpected(options.error());
    const std::size_t key = ActiveQueries::key_of(definition_.object_namespace.value_or(""), options_);
    co_return co_await source_->query(std::move(*options), max_age, key, find_scale_);
  }

  void set_scale(const std::function<triggers::Scale()>& find) override { find_scale_ = find; }

 private:
  std::shared_ptr<PrometheusSource> source_;
  TriggerDefinition definition_;
  Options options_;
  std::function<triggers::Scale()> find_scale_;
};

Parsed<std::shared_ptr<triggers::Trigger>> PrometheusSource::bind(const TriggerDefinition& definition) {
  auto options = parse_options(definition);
  if (!options) return std::unexpected(options.error());
  return std::make_shared<PrometheusTrigger>(shared_from_this(), definition, std::move(*options));
}

}  // namespace

triggers::SourceType source_type() {
  return {kSourceName, describe,
          [](const triggers::SourceContext& context) { return std::make_shared<PrometheusSource>(context); }};
}

}  // namespace gantry::source_prometheus
