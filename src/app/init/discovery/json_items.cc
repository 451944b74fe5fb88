#include "init/discovery/json_items.h"

#include <algorithm>
#include <boost/json/stream_parser.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text_encoding.h"

namespace gantry::init {
namespace {

// Applies decode_text() to an input that comes in pieces. All but the last must have an even size.
class PieceDecoder {
 public:
  std::string decode(std::string_view piece, bool is_last) {
    if (std::exchange(is_first_, false)) {
      if (!piece.starts_with("\xFE\xFF") && !piece.starts_with("\xFF\xFE")) return decode_text(piece);
      utf16_ = piece.substr(0, 2);
      piece.remove_prefix(2);
    }
    if (utf16_.empty()) return std::string(piece);
    utf16_ += piece;
    // The first half of a surrogate pair waits for the second.
    const auto high_byte = static_cast<unsigned char>(utf16_[utf16_.size() - (utf16_.front() == '\xFE' ? 2 : 1)]);
    const std::size_t whole = utf16_.size() - (!is_last && (high_byte & 0xFCU) == 0xD8U ? 2 : 0);
    std::string text = decode_text(std::string_view(utf16_).substr(0, whole));
    utf16_.erase(2, whole - 2);
    return text;
  }

 private:
  bool is_first_ = true;
  std::string utf16_;  // the byte order mark, and what is not yet decoded; empty for UTF-8
};

// It follows only the outermost object and its `items`. Boost.JSON parses all that is in them.
class ItemReader {
 public:
  using OnItem = std::function<Result<void>(boost::json::object&)>;

  ItemReader(std::istream& input, const OnItem& on_item) : input_(input), on_item_(on_item) {}

  Result<void> run() {
    if (!skip_space()) return fail(Errc::invalid_argument, "{}", input_.bad() ? "cannot be read" : "is empty");
    while (skip_space()) {
      if (auto read = read_document(); !read) return read;
    }
    if (input_.bad()) return fail(Errc::invalid_argument, "cannot be read");
    return {};
  }

 private:
  static boost::json::parse_options parse_options() {
    boost::json::parse_options options;
    options.max_depth = 128;
    options.allow_invalid_utf8 = true;
    return options;
  }

  // False at the end of the input.
  bool fill() {
    if (!rest_.empty()) return true;
    input_.read(buffer_.data(), std::ssize(buffer_));
    const std::string_view bytes(buffer_.data(), static_cast<std::size_t>(input_.gcount()));
    text_ = decoder_.decode(bytes, bytes.size() < buffer_.size());
    rest_ = text_;
    return !rest_.empty();
  }

  void consume(std::size_t bytes) {
    line_ += std::ranges::count(rest_.substr(0, bytes), '\n');
    rest_.remove_prefix(bytes);
  }

  bool skip_space() {
    while (fill()) {
      consume(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
      if (!rest_.empty()) return true;
    }
    return false;
  }

  bool take(char mark) {
    const bool is_next = skip_space() && rest_.front() == mark;
    if (is_next) consume(1);
    return is_next;
  }

  std::unexpected<Error> syntax_error() {
    if (!fill()) return fail(Errc::invalid_argument, "line {}: the JSON ends too early", line_);
    return fail(Errc::invalid_argument, "line {}: expected JSON, as `kubectl get -o json` prints it", line_);
  }

  Result<boost::json::value> read_value() {
    parser_.reset();
    for (std::size_t bytes = 0; !parser_.done();) {
      if (!fill()) return syntax_error();
      boost::system::error_code error;
      const std::size_t used = parser_.write_some(rest_.data(), rest_.size(), error);
      consume(used);
      if (error) return syntax_error();
      bytes += used;
      if (bytes > kItemBytesMax)
        return fail(Errc::invalid_argument, "line {}: an object has more than {} MiB", line_, kItemBytesMax >> 20);
    }
    return parser_.release();
  }

  Result<void> report_item(boost::json::object& item, std::ptrdiff_t line) {
    const auto reported = on_item_(item);
    if (!reported) return std::unexpected(in_context(fmt::format("line {}", line), reported.error()));
    return {};
  }

  Result<void> read_items() {
    if (take(']')) return {};
    while (true) {
      skip_space();
      const std::ptrdiff_t line = line_;
      auto item = read_value();
      if (!item) return std::unexpected(item.error());
      if (!item->is_object()) return fail(Errc::invalid_argument, "line {}: expected a Kubernetes object", line);
      if (auto reported = report_item(item->get_object(), line); !reported) return reported;
      if (take(']')) return {};
      if (!take(',')) return syntax_error();
    }
  }

  Result<void> read_document() {
    if (take('[')) return read_items();
    if (!take('{')) return syntax_error();
    const std::ptrdiff_t line = line_;
    boost::json::object object;
    bool is_list = false;
    for (bool is_first = true; !take('}'); is_first = false) {
      if (!is_first && !take(',')) return syntax_error();
      const auto key = read_value();
      if (!key) return std::unexpected(key.error());
      if (!key->is_string() || !take(':')) return syntax_error();
      is_list |= key->get_string() == "items";
      if (key->get_string() == "items" && take('[')) {
        if (auto read = read_items(); !read) return read;
        continue;
      }
      auto value = read_value();
      if (!value) return std::unexpected(value.error());
      if (std::ranges::count(kObjectKeys, std::string_view(key->get_string())) > 0)
        object[key->get_string()] = std::move(*value);
    }
    return is_list ? Result<void>() : report_item(object, line);
  }

  static constexpr std::string_view kObjectKeys[] = {"apiVersion", "kind", "metadata", "spec", "status"};

  std::istream& input_;
  const OnItem& on_item_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{64} << 10);
  PieceDecoder decoder_;
  std::string text_;       // of buffer_
  std::string_view rest_;  // of text_
  std::ptrdiff_t line_ = 1;
  boost::json::stream_parser parser_{{}, parse_options()};
};

}  // namespace

Result<void> read_json_items(std::istream& input, const std::function<Result<void>(boost::json::object&)>& on_item) {
  return ItemReader(input, on_item).run();
}

}  // namespace gantry::init
