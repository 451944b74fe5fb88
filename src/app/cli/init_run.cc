#include "cli/init_run.h"

#include <filesystem>
#include <fstream>
#include <thread>

#include "base/escape.h"
#include "base/words.h"
#include "cli/output.h"
#include "cli/sources.h"
#include "init/live_group.h"
#include "init/saving.h"
#include "init/yaml_files.h"
#include "net/address_list.h"
#include "net/endpoint.h"
#include "net/text_file.h"
#include "policy_file/policies.h"
#include "queueing/topic_names.h"
#include "simulator/report.h"

namespace gantry::cli {
namespace {

bool names_this_machine(const std::string& address) {
  const auto endpoint = net::parse_endpoint(address);
  if (!endpoint) return false;
  boost::system::error_code is_a_name;
  const auto ip = boost::asio::ip::make_address(endpoint->host, is_a_name);
  return is_a_name ? endpoint->host == "localhost" : ip.is_loopback();
}

// Only a file that this command wrote is replaced: values.yaml is a common name.
Result<void> check_values_file(const std::string& path) {
  std::error_code missing;
  if (path.empty() || !std::filesystem::is_regular_file(path, missing)) return {};
  const auto text = net::read_text_file(path);
  if (text && (text->empty() || text->starts_with(init::kGeneratedMark))) return {};
  return fail(Errc::invalid_argument, "--values: {} exists and is not from gantry init; choose another name", path);
}

class InitRun {
 public:
  explicit InitRun(const InitOptions& options) : options_(options), request_(options.request) {
    request_.names_topics = !options.topics.empty();
  }
  ~InitRun() {
    if (cluster_) init::close(*cluster_);
  }
  InitRun(const InitRun&) = delete;
  InitRun& operator=(const InitRun&) = delete;

  Result<void> run() {
    if (auto valid = check_values_file(options_.values_file); !valid) return valid;
    if (auto connected = options_.kafka.selected() ? connect_to_kafka() : connect_to_rocketmq(); !connected)
      return connected;
    auto facts = group_->inspect({options_.topics.begin(), options_.topics.end()});
    if (!facts) return std::unexpected(in_context("group " + options_.group, facts.error()));
    // A first proposal shows the user's mistakes before the watch.
    if (auto first = checked_proposal(*facts, {}); !first) return std::unexpected(first.error());
    if (auto read = read_load(*facts); !read) return read;
    warn_of_local_addresses(*facts);
    const int per_replica = init::consumers_per_replica(request_, *facts);
    init::GroupWatch watch(std::move(*facts), per_replica, request_.replicas);
    if (auto watched = watch_group(watch); !watched) return watched;
    return print_files(watch.facts(), watch.measurements());
  }

 private:
  Result<void> set_addresses(const std::string& used, char separator) {
    auto addresses =
        net::rejoin_address_list(options_.in_cluster_address.empty() ? used : options_.in_cluster_address, separator);
    if (!addresses) return std::unexpected(in_context("--in-cluster-address", addresses.error()));
    request_.access.addresses = std::move(*addresses);
    if (options_.connection.insecure) warnings_.emplace_back("the scaler verifies certificates, unlike --tls-insecure");
    return {};
  }

  void set_credentials(bool needed, const char* default_name) {
    request_.access.credentials = options_.credentials.empty() && needed ? default_name : options_.credentials;
  }

  Result<void> connect_to_rocketmq() {
    const ConnectionOptions& connection = options_.connection;
    if (!queueing::is_valid_group(options_.group) || !std::ranges::all_of(options_.topics, queueing::is_valid_topic))
      return fail(Errc::invalid_argument, "--group and --topic: expected letters, digits, '-', '_', '%' and '|'");
    auto config = cluster_config(connection);
    if (!config) return std::unexpected(config.error());
    set_credentials(config->credentials.has_value(), "rocketmq");
    auto cluster = rocketmq::Cluster::create(io_, std::move(*config));
    if (!cluster) return std::unexpected(cluster.error());
    cluster_ = *cluster;
    group_ = init::rocketmq_group(cluster_, options_.group);
    request_.access.tls = connection.tls;
    request_.access.private_ca = connection.tls && !connection.ca_file.empty();
    if (connection.tls && !connection.certificate_file.empty())
      warnings_.emplace_back("give the scaler its client certificate in the chart value config.rocketmq.tls");
    return set_addresses(connection.name_servers, ';');
  }

  Result<void> connect_to_kafka() {
    for (const std::string& topic : options_.topics.empty() ? std::vector<std::string>(1) : options_.topics) {
      if (const auto valid = kafka_query(options_.group, topic); !valid) return std::unexpected(valid.error());
    }
    const auto settings = kafka_settings(options_.kafka, options_.connection);
    if (!settings) return std::unexpected(settings.error());
    group_ = init::kafka_group(*settings, options_.group);
    request_.access.tls = settings->tls;
    const bool has_tls_material = !settings->ca_pem.empty() || !settings->truststore.bytes.empty() ||
                                  !settings->certificate_pem.empty() || !settings->keystore.bytes.empty();
    set_credentials(settings->sasl != kafka::Sasl::none || has_tls_material, "kafka");
    if (settings->uses_token())
      warnings_.emplace_back("add the port of the token service to the chart value networkPolicy.sourcePorts");
    if (settings->sasl == kafka::Sasl::gssapi) warnings_.emplace_back("the container image cannot use Kerberos");
    return set_addresses(fmt::format("{}", fmt::join(settings->bootstrap_servers, ",")), ',');
  }

  void warn_of_local_addresses(const init::GroupFacts& facts) {
    if (std::ranges::any_of(net::split_address_list(request_.access.addresses), names_this_machine))
      warnings_.push_back(fmt::format("a pod cannot reach {}; set --in-cluster-address", request_.access.addresses));
    const auto local = std::ranges::find_if(facts.broker_addresses, names_this_machine);
    if (local != facts.broker_addresses.end())
      warnings_.push_back(fmt::format("a broker advertises {}, which a pod cannot reach", *local));
  }

  // Validates the options as the scaler will.
  Result<init::Proposal> checked_proposal(const init::GroupFacts& facts, const init::Measurements& measured) const {
    auto proposal = init::propose(request_, facts, measured);
    if (!proposal) return proposal;
    triggers::Parameters metadata;
    for (const init::TriggerOption& option : proposal->options) {
      if (option.value) metadata[option.name] = *option.value;
    }
    triggers::TriggerDefinition definition = triggers::external_definition(std::move(metadata));
    definition.object_namespace = request_.namespace_;
    const auto info = sources_.describe(definition);
    if (info) return proposal;
    return fail(Errc::invalid_argument, "no trigger can describe this group: {}", triggers::to_string(info.error()));
  }

  Result<void> read_load(const init::GroupFacts& facts) {
    const PrometheusOptions& prometheus = options_.prometheus;
    if (prometheus.url.empty()) return {};
    if (!prometheus.query.empty())
      return keep_load(prometheus.query, read_prometheus_load(prometheus, prometheus.query, {}));
    std::vector<std::string> metrics;
    for (const init::LoadQuery& candidate : init::load_queries(facts, prometheus.step_ms())) {
      auto load = read_prometheus_load(prometheus, candidate.query, {.unit = "per-second", .sum = true});
      // A load without one of the topics would understate the cost.
      const bool is_incomplete =
          load ? load->matched_series < facts.input_topics().size() : load.error().code == Errc::not_found;
      if (!is_incomplete) return keep_load(candidate.query, std::move(load));
      metrics.push_back(candidate.metric);
    }
    return fail(Errc::not_found,
                "Prometheus has no {} for {}; pass --query with the arrival rate, or let it scrape gantry exporter",
                fmt::join(metrics, " or "), facts.topics.size() == 1 ? facts.topics.begin()->first : "all the topics");
  }

  Result<void> keep_load(const std::string& query, Result<PrometheusLoad> load) {
    if (!load) return std::unexpected(load.error());
    load_notes_.push_back("Query: " + query);
    for (const std::string& note : load->series.notes) load_notes_.push_back("  " + note);
    load_ = std::move(load->series);
    return {};
  }

  Result<void> watch_group(init::GroupWatch& watch) {
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::milliseconds kReadingInterval{500};
    if (options_.watch.count() == 0) return {};
    print_error(fmt::format("watching group {} for {}", options_.group, watch_text()));
    const auto start = Clock::now(), end = start + options_.watch;
    for (auto at = start;; at = Clock::now()) {
      const auto added = watch.add(group_->read(), std::chrono::round<std::chrono::milliseconds>(at - start));
      if (!added) return std::unexpected(in_context("group " + options_.group, added.error()));
      if (Clock::now() >= end) return {};
      std::this_thread::sleep_until(std::min<Clock::time_point>(at + kReadingInterval, end));
    }
  }

  std::string watch_text() const {
    return simulator::duration_text(std::chrono::duration<double>(options_.watch).count());
  }

  std::string watch_summary(const init::GroupFacts& facts, const init::Measurements& measured) const {
    std::string text = fmt::format("Watched for {}: {}", watch_text(),
                                   facts.consumers ? plural(*facts.consumers, "consumer") : "consumers unknown");
    text += measured.arrival_rate ? fmt::format(", {:.1f} messages a second", *measured.arrival_rate)
                                  : ", arrival rate unknown";
    text += measured.commit_interval_s ? fmt::format(", a commit every {} s", *measured.commit_interval_s)
                                       : ", commit interval unknown";
    return text;
  }

  Result<void> print_files(const init::GroupFacts& facts, const init::Measurements& measured) {
    const auto proposal = checked_proposal(facts, measured);
    if (!proposal) return std::unexpected(proposal.error());
    // The policy is read from the text, so the simulation is of exactly what is printed.
    const auto policies =
        policy_file::read_policies(init::manifest_yaml(request_, facts, *proposal, {}), "the manifest", sources_, {});
    if (!policies) return std::unexpected(policies.error());
    std::vector<std::string> notes{watch_summary(facts, measured)};
    if (load_) {
      std::ranges::copy(load_notes_, std::back_inserter(notes));
      std::ranges::move(init::describe_saving(policies->policies.front().policy, *load_, facts, measured, *proposal),
                        std::back_inserter(notes));
    }
    std::ranges::copy(proposal->warnings, std::back_inserter(warnings_));
    for (const std::string& warning : warnings_) notes.push_back("WARNING: " + warning);
    if (!options_.values_file.empty()) {
      std::ofstream file(options_.values_file);
      file << init::chart_values_yaml(request_, facts, *proposal);
      file.close();
      if (!file)
        return fail(Errc::unavailable, "cannot write {}: {}", options_.values_file,
                    std::generic_category().message(errno));
    }
    // On a terminal the manifest's comments show them.
    if (isatty(STDOUT_FILENO) == 0) {
      for (const std::string& note : notes) print_error(escape_line(note));
    }
    print(init::manifest_yaml(request_, facts, *proposal, notes));
    if (std::ferror(stdout) != 0) return fail(Errc::unavailable, "cannot write the manifest to standard output");
    return {};
  }

  const InitOptions& options_;
  init::Request request_;
  triggers::SourceTable sources_ = trigger_sources({});
  boost::asio::io_context io_{1};
  std::shared_ptr<rocketmq::Cluster> cluster_;  // null for Kafka
  std::unique_ptr<init::LiveGroup> group_;
  std::optional<timeseries::Series> load_;
  std::vector<std::string> load_notes_;
  std::vector<std::string> warnings_;
};

}  // namespace

Result<void> run_init(const InitOptions& options) { return InitRun(options).run(); }

}  // namespace gantry::cli
