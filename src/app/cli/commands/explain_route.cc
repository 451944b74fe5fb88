#include "cli/commands/explain_route.h"

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <cmath>

#include "cli/connection.h"
#include "cli/output.h"
#include "cli/page_request.h"
#include "http/client.h"
#include "http/percent_encoding.h"
#include "rocketmq/connection_advice.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

struct RouteOptions {
  Format format = Format::table;
  std::string admin = "http://127.0.0.1:9901";
  std::string topic, code = "310";
  std::vector<std::string> headers, source;
};

std::string query_of(const RouteOptions& options) {
  std::string query =
      fmt::format("?topic={}&code={}", http::percent_encode(options.topic), http::percent_encode(options.code));
  const auto add = [&](std::string_view kind, const std::vector<std::string>& pairs) {
    for (const std::string& pair : pairs) {
      const auto equals = pair.find('=');  // there is one: checked when it was read
      query += fmt::format("&{}.{}={}", kind, http::percent_encode(std::string_view(pair).substr(0, equals)),
                           http::percent_encode(std::string_view(pair).substr(equals + 1)));
    }
  };
  add("header", options.headers);
  add("source", options.source);
  return query;
}

std::string joined(const json::array& words) {
  std::string all;
  for (const json::value& word : words) all += (all.empty() ? "" : ", ") + to_cell(word);
  return all;
}

// "canary matches; by-client does not: address"
std::string reason_of(const json::object& answer) {
  const json::value* changes = answer.if_contains("changesInSeconds");  // proxies of before do not say it
  if (changes != nullptr && changes->is_number() && changes->to_number<double>() > 0)
    return fmt::format("as before the last change, for {} s: until consumers know the new queues", to_cell(*changes));
  std::string reason =
      answer.at("route").is_null() ? "no route matches: all clusters" : to_cell(answer.at("route")) + " matches first";
  for (const json::value& one : answer.at("skipped").as_array()) {
    const json::object& skipped = one.as_object();
    reason += fmt::format("; {} does not: {}", to_cell(skipped.at("route")), to_cell(skipped.at("because")));
  }
  return reason;
}

// As text for people, else as values.
json::array rows_of(const json::object& answer, bool text) {
  constexpr double kNear = 0.02;  // of a share
  double weights = 0;
  for (const json::value& one : answer.at("to").as_array()) weights += one.at("weight").to_number<double>();
  json::array rows;
  for (const json::value& one : answer.at("to").as_array()) {
    const json::object& to = one.as_object();
    const json::object& subset = to.at("subset").as_object();
    const json::array& brokers = to.at("brokers").as_array();
    json::value share = to.at("share");
    json::value endpoint = brokers;
    std::string reason = reason_of(answer);
    const double wanted = weights == 0 ? 0 : to.at("weight").to_number<double>() / weights;
    if (brokers.empty()) {
      reason += "; " + to_cell(to.at("whyNone"));
    } else if (share.is_number() && std::abs(share.to_number<double>() - wanted) > kNear &&
               !answer.at("route").is_null()) {
      reason += fmt::format("; {:.0f} % are wanted, and more queues would come nearer, or the route's `balance`",
                            wanted * 100);
    }
    if (const json::array& silent = to.at("silent").as_array(); !silent.empty())
      reason += fmt::format("; no answers come from {}", joined(silent));
    if (text) {
      endpoint = brokers.empty() ? json::value() : json::value(joined(brokers));
      if (share.is_number()) share = fmt::format("{:.1f} %", share.to_number<double>() * 100);
    }
    rows.push_back(json::object{{"route", answer.at("route")},
                                {"cluster", to.at("cluster")},
                                {"subset", subset.empty() ? json::value() : json::value(subset)},
                                {"endpoint", std::move(endpoint)},
                                {"share", std::move(share)},
                                {"reason", std::move(reason)}});
  }
  if (rows.empty()) {
    rows.push_back(json::object{{"route", answer.at("route")},
                                {"cluster", nullptr},
                                {"subset", nullptr},
                                {"endpoint", nullptr},
                                {"share", nullptr},
                                {"reason", "the topic is rejected: " + reason_of(answer)}});
  }
  return rows;
}

asio::awaitable<int> run_route(const RouteOptions& options) {
  const std::string url = options.admin + "/explain" + query_of(options);
  auto answer = co_await http::get(url);
  if (!answer) {
    co_return report(
        Error{Errc::unavailable,
              fmt::format("cannot reach {} ({}): {}", options.admin, answer.error().message,
                          rocketmq::connection_advice(rocketmq::kProxyAdminServer, options.admin, answer.error()))});
  }
  boost::system::error_code error;
  const json::value body = json::parse(answer->body, error);
  const json::object* object = error ? nullptr : body.if_object();
  if (object != nullptr && object->contains("error"))
    co_return report(Error{Errc::invalid_argument, to_cell(object->at("error"))});
  if (answer->status != 200 || object == nullptr || !object->contains("to")) {
    co_return report(
        Error{Errc::corrupt, fmt::format("{} answered {}, which is not what a gantry proxy says: name the right "
                                         "one with --admin",
                                         options.admin, answer->status)});
  }
  print_list(rows_of(*object, options.format == Format::table),
             {"route", "cluster", "subset", "endpoint", "share", "reason"}, options.format);
  co_return kDone;
}

}  // namespace

void declare_explain_route(CLI::App& explain, Invocation& invocation) {
  CLI::App& command = *explain.add_subcommand("route", "explain how a running gantry proxy routes a topic");
  auto options = std::make_shared<RouteOptions>();
  add_output_option(command, options->format);
  const auto pair = CLI::Validator(
      [](std::string& text) { return text.find('=') == std::string::npos ? "expected NAME=VALUE" : std::string(); },
      "NAME=VALUE");
  command.add_option("--topic", options->topic, "name of the topic")->required();
  command.add_option("--code", options->code, "request code, such as 310 or SEND_MESSAGE_V2")->capture_default_str();
  command.add_option("--header", options->headers, "NAME=VALUE of the request's header")->check(pair);
  command.add_option("--source", options->source, "NAME=VALUE of the client, such as address=10.1.2.3")->check(pair);
  command.add_option("--admin", options->admin, "--admin-listen of the proxy")->capture_default_str();
  command.callback([options, &invocation] {
    invocation.run = [options] {
      options->admin = page_url(options->admin);
      return run_to_end(run_route(*options));
    };
  });
}

}  // namespace gantry::cli
