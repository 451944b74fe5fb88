#include "cli/examples.h"

#include <array>
#include <string>
#include <string_view>

namespace gantry::cli {
namespace {

struct UsageExample {
  std::string_view command;  // "topic create"; empty for gantry itself
  std::string_view line;
};

constexpr auto kUsageExamples = std::to_array<UsageExample>({
    {"", "gantry up"},
    {"", "gantry lag --topic orders --group billing"},
    {"", "gantry proxy --help"},
    {"up", "gantry up"},
    {"up", "gantry up -f app.yaml --namesrv ns1:9876"},
    {"up", "gantry up --duration 90s --report report.json"},
    {"broker", "gantry broker --data ./data"},
    {"controller", "gantry controller --properties controller.properties"},
    {"controller", "gantry controller --self n0 --peers 'n0-ctl0:9878;n1-ctl1:9878;n2-ctl2:9878'"},
    {"controller status", "gantry controller status --endpoints 'ctl0:9878;ctl1:9878;ctl2:9878'"},
    {"controller sets", "gantry controller sets --endpoints ctl0:9878"},
    {"controller explain", "gantry controller explain broker-a --endpoints ctl0:9878"},
    {"controller elect", "gantry controller elect broker-a --broker-id 2 --endpoints ctl0:9878"},
    {"controller elect", "gantry controller elect broker-a --broker-id 2 --wait --endpoints ctl0:9878"},
    {"controller drain", "gantry controller drain --host 10.0.1.7 --endpoints ctl0:9878"},
    {"controller ready", "gantry controller ready broker-a --broker 10.0.1.7:10911 --endpoints ctl0:9878"},
    {"controller backup", "gantry controller backup controller.backup --endpoints ctl0:9878"},
    {"controller restore", "gantry controller restore --from controller.backup --to ./restored --group orders-2"},
    {"controller members", "gantry controller members --endpoints ctl0:9878"},
    {"controller members add", "gantry controller members add n3-ctl3:9878 --endpoints ctl0:9878"},
    {"controller members remove", "gantry controller members remove n3 --endpoints ctl0:9878"},
    {"controller members replace", "gantry controller members replace n1 --endpoints ctl0:9878"},
    {"controller transfer", "gantry controller transfer n1 --endpoints ctl0:9878"},
    {"controller snapshot", "gantry controller snapshot --endpoints ctl0:9878"},
    {"controller bootstrap", "gantry controller bootstrap --endpoints 'ctl0:9878;ctl1:9878'"},
    {"controller recover", "gantry controller recover --from ./survivor --to ./recovered --group orders-2"},
    {"controller import", "gantry controller import --from old0:9878 --namesrv ns1:9876 --endpoints ctl0:9878"},
    {"xds", "gantry xds --namesrv 'ns1:9876;ns2:9876' --listen :18000 --admin-listen 127.0.0.1:18001"},
    {"proxy", "gantry proxy --namesrv 'ns1:9876;ns2:9876' --listen :8080 --admin-listen 127.0.0.1:9901"},
    {"proxy", "gantry proxy --config routes.yaml --check"},
    {"scaler", "gantry scaler --http 127.0.0.1:8090 --metrics-listen :9090"},
    {"scaler", "gantry scaler --config scaler.yaml --check"},
    {"exporter", "gantry exporter --namesrv ns1:9876 --listen :5557"},
    {"exporter", "gantry exporter --bootstrap-server kafka:9092 --listen :9308"},
    {"send", "gantry send --topic orders --count 1000 --body 'order {n}'"},
    {"consume", "gantry consume --topic orders --group billing --count 10 -o json"},
    {"consume", "gantry consume --topic orders --group jobs --one --exec ./process-order"},
    {"lag", "gantry lag --namesrv ns1:9876 --watch 30s"},
    {"lag", "gantry lag --namesrv ns1:9876 --topic orders --group billing"},
    {"lag", "gantry lag --bootstrap-server kafka:9092 --group billing"},
    {"topic", "gantry topic list"},
    {"topic list", "gantry topic list --namesrv ns1:9876"},
    {"topic create", "gantry topic create orders --queues 8"},
    {"topic update", "gantry topic update orders --type FIFO"},
    {"topic delete", "gantry topic delete orders"},
    {"topic describe", "gantry topic describe orders -o json"},
    {"group", "gantry group list"},
    {"group list", "gantry group list --namesrv ns1:9876"},
    {"group create", "gantry group create billing --ordered --retries 5 --retry-backoff 1s,10m"},
    {"group describe", "gantry group describe billing"},
    {"group reset", "gantry group reset billing --topic orders --to earliest"},
    {"group switch", "gantry group switch billing --to pop"},
    {"group delete", "gantry group delete billing --keep-offsets"},
    {"explain", "gantry explain orders"},
    {"explain route", "gantry explain route --topic orders --code SEND_MESSAGE_V2 --admin 127.0.0.1:9901"},
    {"survey", "gantry survey --prometheus http://prometheus:9090 --range 14d --report survey.html"},
    {"survey", "gantry survey --example --report survey.html"},
    {"init", "gantry init --bootstrap-server kafka:9092 --all --workloads cluster.json --namespace shop"},
    {"init", "gantry init --namesrv ns1:9876 -g billing --deployment billing --values gantry-values.yaml"},
    {"init", "gantry init --bootstrap-server kafka:9092 -g word-count --statefulset word-count"},
    {"init", "gantry init -g billing --deployment billing --prometheus http://prometheus:9090"},
    {"simulate", "gantry simulate --policy old.yaml new.yaml --load week.csv --capacity 200"},
    {"simulate", "gantry simulate --policy hpa.yaml --readings lag.csv -o json"},
    {"simulate", "gantry simulate --suggest --target-delay 30s --load daily --partitions 24"},
    {"doctor", "gantry doctor --namesrv ns1:9876"},
    {"doctor", "gantry doctor -f scaledobject.yaml"},
    {"doctor", "gantry doctor --controllers 'ctl0:9878;ctl1:9878;ctl2:9878'"},
    {"doctor", "gantry doctor --bootstrap-server kafka:9092 --group billing"},
    {"inject", "gantry inject -f app.yaml --image registry.example.com/gantry:1 --default name-servers=ns1:9876"},
    {"sidecar", "gantry sidecar probe --ready"},
    {"sidecar probe", "gantry sidecar probe --admin 127.0.0.1:19901 --ready"},
    {"sidecar capture", "gantry sidecar capture --redirect 9876:19876 --exempt-user 19876"},
    {"bench", "gantry bench broker --target local=127.0.0.1:9876 --case send"},
    {"bench broker", "gantry bench broker --target local=127.0.0.1:9876 --case send,pop --size 1024"},
    {"bench controller", "gantry bench controller --endpoints 127.0.0.1:9878 --case alter --in-flight 256"},
    {"completion", "source <(gantry completion bash)"},
    {"completion", "source <(gantry completion zsh)"},
    {"completion", "gantry completion fish | source"},
    {"man", "gantry man | man -l -"},
    {"version", "gantry version"},
});

void add_examples_below(CLI::App& command, const std::string& path) {
  std::string lines;
  for (const UsageExample& example : kUsageExamples) {
    if (example.command == path) lines.append("\n  ").append(example.line);
  }
  if (!lines.empty()) command.footer("Examples:" + lines);

  const std::string prefix = path.empty() ? "" : path + " ";
  for (CLI::App* subcommand : command.get_subcommands([](const CLI::App*) { return true; })) {
    add_examples_below(*subcommand, prefix + subcommand->get_name());
  }
}

}  // namespace

void add_examples(CLI::App& root) { add_examples_below(root, ""); }

}  // namespace gantry::cli
