#include "kube_api/client.h"

#include <boost/json/parse.hpp>

#include "base/json_members.h"
#include "base/trim.h"
#include "http/percent_encoding.h"
#include "kube/scalar.h"
#include "kube_api/exec_plugin.h"
#include "net/text_file.h"

namespace gantry::kube_api {

namespace asio = boost::asio;
namespace json = boost::json;

namespace {

constexpr std::size_t kBodyBytesMax = 64 * 1024 * 1024;  // 500 objects of the 1.5 MiB that etcd takes do not occur
constexpr std::chrono::seconds kTlsAge{60};              // then authorities and certificates are read again
constexpr int kDepthMax = 64;
constexpr int kBeginningsMax = 2;

Result<std::string> read_token(const std::string& file) {
  const std::string text = net::read_text_file(file).value_or("");
  const std::string_view token = trimmed(std::string_view(text).substr(0, text.find('\n')));
  if (token.empty()) return fail(Errc::unauthenticated, "the token file {} cannot be read or is empty", file);
  return std::string(token);
}

std::string with_selectors(std::string path, const ListOptions& options) {
  path += path.find('?') == std::string::npos ? '?' : '&';
  if (!options.label_selector.empty()) path += "labelSelector=" + http::percent_encode(options.label_selector) + "&";
  if (!options.field_selector.empty()) path += "fieldSelector=" + http::percent_encode(options.field_selector) + "&";
  return path;
}

}  // namespace

Result<json::object> parse_object(std::string_view text, json::storage_ptr storage) {
  boost::system::error_code error;
  json::parse_options options;
  options.max_depth = kDepthMax;
  json::value value = json::parse(text, error, std::move(storage), options);
  if (error) return fail(Errc::corrupt, "the API server's answer is no JSON: {}", error.message());
  if (!value.is_object()) return fail(Errc::corrupt, "the API server's answer is no JSON object");
  return std::move(value.get_object());
}

Error error_of(int status, std::string_view body) {
  Errc code = Errc::unavailable;
  switch (status) {
    case 400:
    case 422: code = Errc::invalid_argument; break;
    case 401: code = Errc::unauthenticated; break;
    case 403: code = Errc::permission_denied; break;
    case 404: code = Errc::not_found; break;
    case 410: code = Errc::cancelled; break;
    case 429: code = Errc::resource_exhausted; break;
    default: break;
  }
  auto object = parse_object(body);
  const std::string_view message = object ? text_in(*object, "message") : std::string_view();
  if (message.empty()) return {code, fmt::format("the API server answers {}", status)};
  return {code, fmt::format("the API server answers {}: {}", status, message)};
}

Client::Client(asio::io_context& io, Access access) : io_(io), access_(std::move(access)) {
  if (access_.exec) plugin_ = std::make_shared<ExecPlugin>(io, *access_.exec);
}

void Client::stop() {
  if (plugin_) plugin_->stop();
  writes_.close();
  patches_.close();
}

asio::awaitable<Result<http::GetOptions>> Client::authenticated_request() {
  if (plugin_) {
    auto credential = co_await plugin_->credential();
    if (!credential) co_return std::unexpected(credential.error());
    if (credential->certificate != access_.tls.certificate_text) tls_.reset();
    access_.token = std::move(credential->token);
    access_.tls.certificate_text = std::move(credential->certificate);
    access_.tls.key_text = std::move(credential->key);
  }
  co_return request();
}

Error Client::on_failure(int status, std::string_view body) {
  if (status == 401 && plugin_) plugin_->invalidate();
  return error_of(status, body);
}

Result<http::GetOptions> Client::request() {
  http::GetOptions options;
  const auto now = std::chrono::steady_clock::now();
  if (access_.server.starts_with("https:") && (!tls_ || now - tls_at_ > kTlsAge)) {
    auto context = net::TlsContext::client(access_.tls);
    if (context) {
      tls_ = std::move(*context);
      tls_at_ = now;
    } else if (!tls_) {
      return std::unexpected(context.error());
    }
  }
  options.tls = tls_;
  options.tls_server_name = access_.tls_server_name;
  options.body_bytes_max = kBodyBytesMax;
  options.headers["Accept"] = "application/json";
  std::string token = access_.token;
  if (!access_.token_file.empty()) {
    auto read = read_token(access_.token_file);
    if (!read) return std::unexpected(read.error());
    token = std::move(*read);
  }
  if (!token.empty()) options.headers["Authorization"] = "Bearer " + token;
  return options;
}

asio::awaitable<Result<json::object>> Client::get(std::string path) {
  auto options = co_await authenticated_request();
  if (!options) co_return std::unexpected(options.error());
  std::string url = access_.server + path;
  auto answer = co_await http::get(std::move(url), std::move(*options));
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200) co_return std::unexpected(on_failure(answer->status, answer->body));
  co_return parse_object(answer->body);
}

asio::awaitable<Result<http::GetResult>> Client::send_body(http::PersistentClient& connection, std::string path,
                                                           const char* content_type, std::string body) {
  auto options = co_await authenticated_request();
  if (!options) co_return std::unexpected(options.error());
  options->headers["Content-Type"] = content_type;
  options->post_body = std::move(body);
  std::string url = access_.server + path;
  co_return co_await connection.request(std::move(url), std::move(*options));
}

asio::awaitable<Result<bool>> Client::create(std::string path, std::string object_json) {
  auto response = co_await send_body(writes_, std::move(path), "application/json", std::move(object_json));
  if (!response) co_return std::unexpected(response.error());
  if (response->status == 409) co_return false;
  if (response->status / 100 != 2) co_return std::unexpected(on_failure(response->status, response->body));
  co_return true;
}

asio::awaitable<Result<void>> Client::patch(std::string path, std::string patch_json) {
  auto response = co_await send_body(patches_, std::move(path), "application/merge-patch+json", std::move(patch_json));
  if (!response) co_return std::unexpected(response.error());
  if (response->status / 100 != 2) co_return std::unexpected(on_failure(response->status, response->body));
  co_return Result<void>{};
}

asio::awaitable<Result<std::string>> Client::list(std::string path, ListOptions options, std::function<void()> begin,
                                                  std::function<void(json::object&)> item) {
  const std::string first = with_selectors(std::move(path), options) + fmt::format("limit={}", options.page_items);
  Error last;
  for (int beginning = 0; beginning < kBeginningsMax; ++beginning) {
    begin();
    std::size_t items = 0;
    std::string next;
    while (true) {
      std::string from = first;  // outside of the co_await: g++ 12 destroys what a condition makes there twice
      if (!next.empty()) from += "&continue=" + http::percent_encode(next);
      auto page = co_await get(std::move(from));
      if (!page) {
        if (page.error().code != Errc::cancelled) co_return std::unexpected(page.error());
        last = page.error();
        break;
      }
      if (json::value* list = page->if_contains("items"); list != nullptr && list->is_array()) {
        for (json::value& value : list->get_array()) {
          if (!value.is_object()) continue;
          if (++items > options.items_max) {
            co_return fail(Errc::resource_exhausted, "{} has more than {} items: choose fewer by a selector", first,
                           options.items_max);
          }
          item(value.get_object());
        }
      }
      const json::object* metadata = object_in(*page, "metadata");
      if (metadata == nullptr) co_return fail(Errc::corrupt, "a list of the API server has no metadata");
      next = text_in(*metadata, "continue");
      if (next.empty()) co_return std::string(text_in(*metadata, "resourceVersion"));
    }
  }
  co_return std::unexpected(last);
}

asio::awaitable<Result<json::array>> Client::list(std::string path, ListOptions options) {
  json::array items;
  std::function<void()> begin = [&items] { items.clear(); };
  std::function<void(json::object&)> keep = [&items](json::object& item) { items.push_back(std::move(item)); };
  auto listed = co_await list(std::move(path), std::move(options), std::move(begin), std::move(keep));
  if (!listed) co_return std::unexpected(listed.error());
  co_return items;
}

asio::awaitable<Result<void>> Client::watch(http::LineStream& stream, std::string path, ListOptions options,
                                            std::string resource_version) {
  auto request = co_await authenticated_request();
  if (!request) co_return std::unexpected(request.error());
  http::LineOptions lines;
  lines.request = std::move(*request);
  lines.idle_timeout = options.watch_time * 3 / 2;
  const std::string url = access_.server + with_selectors(std::move(path), options) +
                          fmt::format("watch=1&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                                      options.watch_time.count(), http::percent_encode(resource_version));
  auto status = co_await stream.open(url, std::move(lines));
  if (!status) co_return std::unexpected(status.error());
  if (*status == 200) co_return Result<void>{};
  const std::string body = co_await stream.rest();
  Error error = on_failure(*status, body);
  // Only a new list helps if the server has never reached this version. One that is busy still has it.
  if (body.contains("ResourceVersionTooLarge")) error.code = Errc::cancelled;
  if (*status == 429) error.code = Errc::unavailable;
  co_return std::unexpected(std::move(error));
}

}  // namespace gantry::kube_api
