// gantry explain: asks a running `gantry up` or scaler why each scaled object has its replicas, line by line.
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <cstdio>
#include <cstdlib>

#include "cli/commands/declarations.h"
#include "cli/commands/explain_route.h"
#include "cli/connection.h"
#include "cli/explanation.h"
#include "cli/output.h"
#include "cli/page_request.h"
#include "http/client.h"
#include "http/percent_encoding.h"
#include "rocketmq/connection_advice.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

struct ExplainOptions {
  Format format = Format::table;
  std::string url = "http://127.0.0.1:8088";
  std::string name;  // empty: all
};

struct Explained {
  json::array objects;
  bool by_scaler = false;
};

json::object object_in(const http::GetResult& response) {
  boost::system::error_code error;
  json::value body = json::parse(response.body, error);
  return !error && body.is_object() ? std::move(body.get_object()) : json::object();
}

Error unreachable(const ExplainOptions& options, const Error& cause) {
  return {Errc::unavailable, fmt::format("cannot reach {} ({}): {}", options.url, cause.message,
                                         rocketmq::connection_advice(rocketmq::kDashboardServer, options.url, cause))};
}

Error wrong_server(const ExplainOptions& options, int status) {
  return {Errc::corrupt, fmt::format("{} answered {}, which is not the state of a gantry up or of a current gantry "
                                     "scaler: name the right address with --http",
                                     options.url, status)};
}

asio::awaitable<Result<Explained>> ask_scaler(const ExplainOptions& options) {
  std::string url = options.url + "/api/explanations?name=" + http::percent_encode(options.name);
  auto response = co_await http::get(std::move(url));
  if (!response) co_return std::unexpected(unreachable(options, response.error()));
  json::object body = object_in(*response);
  if (const json::value* missing = body.if_contains("not_found")) co_return fail(Errc::not_found, "{}", to_cell(*missing));
  json::array* objects = body["scaled_objects"].if_array();
  if (objects == nullptr || !std::ranges::all_of(*objects, &json::value::is_object))
    co_return std::unexpected(wrong_server(options, response->status));
  Explained explained{std::move(*objects), true};
  if (const json::value& left_out = body["left_out"]; left_out.is_int64() && left_out.get_int64() > 0)
    print_error(fmt::format("{} more are not shown: name one as NAMESPACE/NAME", left_out.get_int64()));
  if (const json::string* error = body["peer_error"].if_string(); error != nullptr && !error->empty())
    print_error("another replica of the scaler may know more: " + to_cell(body["peer_error"]));
  co_return explained;
}

asio::awaitable<Result<Explained>> ask_up_or_scaler(const ExplainOptions& options) {
  auto response = co_await http::get(options.url + "/api/state");
  if (!response) co_return std::unexpected(unreachable(options, response.error()));
  if (response->status == 404) co_return co_await ask_scaler(options);
  const json::object state = object_in(*response);
  if (response->status != 200 || state.empty()) co_return std::unexpected(wrong_server(options, response->status));
  auto objects = scaled_objects(state, options.name);
  if (!objects) co_return std::unexpected(objects.error());
  Explained explained{std::move(*objects), false};
  co_return explained;
}

asio::awaitable<int> run_explain(const ExplainOptions& options) {
  const auto explained = co_await ask_up_or_scaler(options);
  if (!explained) co_return report(explained.error());
  if (options.format != Format::table) {
    print_list(explained->objects, {}, options.format);
  } else {
    print(explanation_text(explained->objects, explained->by_scaler));
  }
  co_return kDone;
}

}  // namespace

void declare_explain(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<ExplainOptions>();
  add_output_option(command, options->format);
  command.add_option("name", options->name, "ScaledObject, ScaledJob or HPA, as NAME or NAMESPACE/NAME (default: all)");
  command
      .add_option("--http", options->url,
                  "dashboard address of a running gantry up or gantry scaler, http://host:port (default: port 8088, or "
                  "in the scaler's pod its own dashboard)")
      ->envname("GANTRY_SCALER_PAGE");
  declare_explain_route(command, invocation);
  command.callback([options, &command, &invocation] {
    if (!command.get_subcommands().empty()) return;  // it has its own
    const bool lacks_page = command.count("--http") == 0 && std::getenv("GANTRY_SCALER_CONFIG") != nullptr;
    invocation.run = [options, lacks_page] {
      if (lacks_page) {
        return report({Errc::unavailable, "this scaler has no dashboard to read: see its log, or set the chart's value "
                                          "page.enabled=true"});
      }
      options->url = page_url(options->url);
      return run_to_end(run_explain(*options));
    };
  });
}

}  // namespace gantry::cli
