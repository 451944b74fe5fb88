#include "http/client.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include "base/letter_case.h"
#include "base/parse_number.h"
#include "base/redaction.h"
#include "http/persistent_client.h"
#include "http/request_secrets.h"
#include "http/stream.h"
#include "http/url.h"
#include "net/destinations.h"
#include "net/endpoint.h"
#include "net/refusal.h"
#include "net/resolver.h"
#include "net/socket_options.h"

namespace gantry::http {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace bhttp = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr std::uint32_t kResponseHeaderBytesMax = 64 * 1024;  // A login proxy can set many cookies.

constexpr std::size_t kErrorBodyBytesMax = 256 * 1024;  // The rest is dropped, which bounds the cost of redaction.

Error failed(const Url& url, std::string_view what, const error_code& error) {
  const std::string where = net::to_string(url.at);
  if (error == beast::error::timeout) return {Errc::timeout, fmt::format("no answer from {} in time", where)};
  if (error == bhttp::error::body_limit)
    return {Errc::resource_exhausted, fmt::format("the answer of {} is too large", where)};
  if (error == bhttp::error::partial_message)
    return {Errc::unavailable, fmt::format("{} cut the connection in the middle of its answer", where)};
  const bool no_http = error.category() == error_code(bhttp::error::bad_target).category();
  return {no_http ? Errc::corrupt : Errc::unavailable, fmt::format("{} {}: {}", what, where, error.message())};
}

// What can be given up from outside while a coroutine waits for it.
struct Wire {
  explicit Wire(const asio::any_io_executor& executor) : executor(executor) {}
  asio::any_io_executor executor;
  std::shared_ptr<net::Lookup> lookup;  // while the name is being resolved
  std::unique_ptr<Stream> stream;
  Url url;
  GetOptions options;  // of the current request
  std::string method = "POST";  // of a request with a body
  bool closed = false;
  bool keep_alive = false;  // requested, and after a response also granted

  void close() {
    closed = true;
    if (lookup) lookup->cancel();
    if (stream) stream->close();
  }

  // Gateways quote the request in their errors, and callers quote those in logs and dashboards.
  std::string without_secrets(std::string error_body) const {
    const auto secrets = request_secrets(url.target, options);
    return secrets.empty() ? std::move(error_body) : redact(error_body, secrets);
  }
};

asio::awaitable<Result<void>> open_wire(std::shared_ptr<Wire> wire, GetOptions& options,
                                        std::chrono::steady_clock::time_point deadline) {
  const Url& url = wire->url;
  if (url.secure && !options.tls) {
    auto context = net::TlsContext::client({});
    if (!context) co_return std::unexpected(context.error());
    options.tls = std::move(*context);
  }
  error_code error;
  wire->lookup = net::Lookup::start(wire->executor, url.at.host, options.timeout);
  co_await wire->lookup->async_wait(asio::redirect_error(asio::use_awaitable, error));
  const auto found = std::exchange(wire->lookup, nullptr)->result();
  if (wire->closed) co_return fail(Errc::cancelled, "the request to {} was given up", net::to_string(url.at));
  if (!found) co_return std::unexpected(found.error());
  std::vector<asio::ip::tcp::endpoint> addresses;
  for (const auto& address : *found) {
    const auto allowed = options.checks_destination ? net::check_destination(url.at.host, address) : Result<void>();
    if (!allowed) co_return std::unexpected(allowed.error());
    addresses.emplace_back(address, url.at.port);
  }
  wire->stream = std::make_unique<Stream>(asio::ip::tcp::socket(wire->executor), url.secure ? options.tls : nullptr);
  Stream& stream = *wire->stream;
  stream.enable_cancellation();
  stream.tcp().expires_at(deadline);
  co_await stream.tcp().async_connect(addresses, asio::redirect_error(asio::use_awaitable, error));
  if (error) co_return std::unexpected(failed(url, net::kCannotConnect, error));
  net::set_options(stream.tcp().socket());  // a watch of hours has to notice that the other end is gone
  const std::string name = options.tls_server_name.empty() ? url.at.host : options.tls_server_name;
  error = co_await stream.connect_handshake(name);
  if (error) co_return std::unexpected(failed(url, net::kCannotUseTls, error));
  co_return Result<void>{};
}

// Connects if necessary and sends the request, all before the deadline, which stays set on the stream.
asio::awaitable<Result<void>> ask(std::shared_ptr<Wire> wire, std::string url_text,
                                  std::chrono::steady_clock::time_point deadline) {
  GetOptions& options = wire->options;
  auto parsed = parse_url(url_text);
  if (!parsed) co_return std::unexpected(parsed.error());
  wire->url = std::move(*parsed);
  const Url& url = wire->url;
  if (!wire->stream) {
    auto opened = co_await open_wire(wire, options, deadline);
    if (!opened) co_return opened;
  }
  Stream& stream = *wire->stream;
  stream.tcp().expires_at(deadline);
  error_code error;
  bhttp::request<bhttp::string_body> request(bhttp::verb::get, url.target, 11);
  request.set(bhttp::field::host, url.host_header);
  request.set(bhttp::field::user_agent, "gantry");
  for (const auto& [name, value] : options.headers) request.set(name, value);
  request.keep_alive(wire->keep_alive);
  if (options.post_body) {
    request.method_string(wire->method);
    request.body() = *options.post_body;
    request.prepare_payload();
  }
  co_await bhttp::async_write(stream, request, asio::redirect_error(asio::use_awaitable, error));
  if (error) co_return std::unexpected(failed(url, "cannot write to", error));
  co_return Result<void>{};
}

asio::awaitable<Result<GetResult>> round_trip(std::shared_ptr<Wire> wire, std::string url_text, GetOptions options) {
  const std::size_t body_bytes_max = options.body_bytes_max;
  const auto deadline = std::chrono::steady_clock::now() + options.timeout;
  wire->options = std::move(options);
  auto asked = co_await ask(wire, std::move(url_text), deadline);
  if (!asked) co_return std::unexpected(asked.error());

  error_code error;
  beast::flat_buffer buffer;
  bhttp::response_parser<bhttp::string_body> parser;
  parser.header_limit(kResponseHeaderBytesMax);
  parser.body_limit(body_bytes_max);
  co_await bhttp::async_read(*wire->stream, buffer, parser, asio::redirect_error(asio::use_awaitable, error));
  if (error) co_return std::unexpected(failed(wire->url, "cannot read from", error));

  GetResult result;
  wire->keep_alive = wire->keep_alive && parser.keep_alive();
  auto response = parser.release();
  result.status = static_cast<int>(response.result_int());
  for (const auto& field : response)
    result.headers.emplace(lowered(std::string(field.name_string())), std::string(field.value()));
  result.body = std::move(response.body());
  if (result.status / 100 != 2) {
    result.body.resize(std::min(result.body.size(), kErrorBodyBytesMax));
    result.body = wire->without_secrets(std::move(result.body));
  }
  co_return result;
}

}  // namespace

asio::awaitable<Result<GetResult>> get(std::string url_text, GetOptions options) {
  auto wire = std::make_shared<Wire>(co_await asio::this_coro::executor);
  co_return co_await round_trip(std::move(wire), std::move(url_text), std::move(options));
}

struct PersistentClient::Connection {
  std::shared_ptr<Wire> wire;
  std::shared_ptr<net::TlsContext> tls;
};

void PersistentClient::close() {
  if (connection_) connection_->wire->close();
  connection_.reset();
}

asio::awaitable<Result<GetResult>> PersistentClient::request(std::string url, GetOptions options) {
  if (connection_ && connection_->tls != options.tls) close();
  while (true) {
    const bool reused = connection_ != nullptr;
    if (!reused) {
      auto fresh = std::make_shared<Wire>(co_await asio::this_coro::executor);
      fresh->keep_alive = true;
      fresh->method = method_;
      connection_ = std::make_shared<Connection>(Connection{std::move(fresh), options.tls});
    }
    const std::shared_ptr<Wire> wire = connection_->wire;
    auto response = co_await round_trip(wire, url, options);
    const bool repeat = reused && !response && response.error().code != Errc::timeout && !wire->closed;
    if (!response || !wire->keep_alive) close();
    if (!repeat) co_return response;
  }
}

struct LineStream::Parts {
  explicit Parts(const asio::any_io_executor& executor) : wire(std::make_shared<Wire>(executor)) {}
  std::shared_ptr<Wire> wire;
  LineOptions options;
  beast::flat_buffer buffer;
  bhttp::response_parser<bhttp::buffer_body> parser;
  std::string received;
  std::size_t searched = 0;  // of `received`, without an end of line
  char piece[16 * 1024];
};

LineStream::LineStream() = default;

LineStream::~LineStream() { close(); }

void LineStream::close() {
  if (parts_) parts_->wire->close();
}

asio::awaitable<Result<int>> LineStream::open(std::string url, LineOptions options) {
  close();
  auto parts = parts_ = std::make_shared<Parts>(co_await asio::this_coro::executor);
  parts->options = options;
  const auto deadline = std::chrono::steady_clock::now() + options.request.timeout;
  parts->wire->options = std::move(options.request);
  auto asked = co_await ask(parts->wire, std::move(url), deadline);
  if (!asked) co_return std::unexpected(asked.error());
  error_code error;
  parts->parser.header_limit(kResponseHeaderBytesMax);
  parts->parser.body_limit(boost::none);
  co_await bhttp::async_read_header(*parts->wire->stream, parts->buffer, parts->parser,
                                    asio::redirect_error(asio::use_awaitable, error));
  if (error) co_return std::unexpected(failed(parts->wire->url, "cannot read from", error));
  co_return static_cast<int>(parts->parser.get().result_int());
}

std::chrono::seconds LineStream::retry_after() const {
  if (!parts_) return {};
  const std::string_view text = parts_->parser.get()[bhttp::field::retry_after];
  return std::chrono::seconds(parse_number<std::uint16_t>(text).value_or(0));
}

asio::awaitable<Result<std::optional<std::string>>> LineStream::next() {
  auto parts = parts_;
  if (!parts || !parts->wire->stream) co_return fail(Errc::invalid_argument, "the stream was not opened");
  while (true) {
    const std::size_t end = parts->received.find('\n', parts->searched);
    if (end != std::string::npos) {
      std::string line = parts->received.substr(0, end);
      parts->received.erase(0, end + 1);
      parts->searched = 0;
      co_return std::optional<std::string>(std::move(line));
    }
    parts->searched = parts->received.size();
    if (parts->received.size() > parts->options.line_bytes_max) {
      co_return fail(Errc::resource_exhausted, "a line of {} is longer than {} bytes",
                     net::to_string(parts->wire->url.at), parts->options.line_bytes_max);
    }
    if (parts->parser.is_done()) co_return std::optional<std::string>{};
    parts->parser.get().body().data = parts->piece;
    parts->parser.get().body().size = sizeof parts->piece;
    parts->wire->stream->tcp().expires_after(parts->options.idle_timeout);
    error_code error;
    co_await bhttp::async_read_some(*parts->wire->stream, parts->buffer, parts->parser,
                                    asio::redirect_error(asio::use_awaitable, error));
    if (error && error != bhttp::error::need_buffer) {
      co_return std::unexpected(failed(parts->wire->url, "cannot read from", error));
    }
    parts->received.append(parts->piece, sizeof parts->piece - parts->parser.get().body().size);
  }
}

asio::awaitable<std::string> LineStream::rest() {
  std::string text;
  while (text.size() < parts_->options.line_bytes_max) {
    auto line = co_await next();
    if (!line) break;
    if (!*line) {
      text += parts_->received;
      break;
    }
    text += **line + "\n";
  }
  text.resize(std::min(text.size(), kErrorBodyBytesMax));
  co_return parts_->wire->without_secrets(std::move(text));
}

}  // namespace gantry::http
