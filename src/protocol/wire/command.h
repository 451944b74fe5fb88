// One RocketMQ remoting command: the header and body that a frame carries, in the form that handlers work with.
// Rule: org.apache.rocketmq.remoting.protocol.RemotingCommand.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace gantry::wire {

// How the header bytes are written. A response uses the serialization of its request.
enum class Serialization : std::uint8_t { json = 0, rocketmq = 1 };

// Client language codes that we name ourselves; every other code or name is passed through as it came.
// Rule: org.apache.rocketmq.remoting.protocol.LanguageCode.
struct Language {
  std::uint8_t code = 1;  // CPP
  std::string name;       // as read from a JSON header when it is none of the known ones; else empty

  bool operator==(const Language&) const = default;
};

// The extension fields of a header, in the order of the wire. A header has few (at most some twenty) fields,
// so a linear search beats a map. When a key comes twice the last one counts.
//
// They are kept as they stood on the wire, with the places of names and values: who passes them on writes them as they came, and a
// field costs no memory of its own. What is given out is a view: valid until the fields are changed or go, also when they are moved.
class Fields {
 public:
  using Entry = std::pair<std::string_view, std::string_view>;
  class Iterator;
  class Reader;

  // Of a key that comes twice the last counts, as in the maps of Java, into which brokers read them.
  std::optional<std::string_view> find(std::string_view key) const;
  std::string_view get(std::string_view key, std::string_view fallback = {}) const {
    return find(key).value_or(fallback);
  }
  void add(std::string_view key, std::string_view value);
  void set(std::string_view key, std::string_view value);  // replaces the one that counts, or adds
  void erase(std::string_view key);
  bool empty() const { return places_.empty(); }
  std::size_t size() const { return places_.size(); }
  Iterator begin() const;
  Iterator end() const;
  bool operator==(const Fields& other) const;

  // All of them in the form in which they were read, if it is that and nothing has changed since; else empty.
  std::string_view as_read(Serialization form) const {
    return form == form_ && !places_.empty() ? std::string_view(text_.data(), read_bytes_) : std::string_view();
  }

 private:
  struct Place {  // in text_
    std::uint32_t name = 0, name_bytes = 0, value = 0, value_bytes = 0;
  };
  Entry at(const Place& place) const {
    return {{text_.data() + place.name, place.name_bytes}, {text_.data() + place.value, place.value_bytes}};
  }
  bool holds(std::string_view text) const;      // is it a view of text_?
  std::uint32_t append(std::string_view text);  // returns its place; not of text that it holds

  std::vector<char> text_;  // not a string: that has short ones in itself, and views of them would not outlive a move
  std::vector<Place> places_;
  std::size_t read_bytes_ = 0;  // of text_, as it was read
  Serialization form_ = Serialization::json;
};

class Fields::Iterator {
 public:
  using value_type = Entry;
  using difference_type = std::ptrdiff_t;

  Iterator() = default;
  Entry operator*() const { return fields_->at(fields_->places_[place_]); }
  Iterator& operator++() {
    ++place_;
    return *this;
  }
  Iterator operator++(int) { return {fields_, place_++}; }
  bool operator==(const Iterator&) const = default;

 private:
  friend class Fields;
  Iterator(const Fields* fields, std::size_t place) : fields_(fields), place_(place) {}

  const Fields* fields_ = nullptr;
  std::size_t place_ = 0;
};

inline Fields::Iterator Fields::begin() const { return {this, 0}; }
inline Fields::Iterator Fields::end() const { return {this, places_.size()}; }

// Fills empty fields from a header.
class Fields::Reader {
 public:
  // text: what begins with all of them in that form. It outlives the reader.
  Reader(Fields& fields, Serialization form, std::string_view text);
  void add(std::string_view key, std::string_view value);       // views of `text`, or of anything else
  void add_within(std::string_view key, std::string_view value) {  // Both are views of `text`.
    const auto narrow = [](auto number) { return static_cast<std::uint32_t>(number); };
    fields_.places_.push_back({narrow(key.data() - text_.data()), narrow(key.size()),
                               narrow(value.data() - text_.data()), narrow(value.size())});
  }
  void end(std::size_t bytes) { fields_.read_bytes_ = bytes; }  // they took so many of `text`

 private:
  std::uint32_t place_of(std::string_view part);

  Fields& fields_;
  std::string_view text_;
};

struct Command {
  static constexpr std::int32_t kResponseFlag = 1;
  static constexpr std::int32_t kOnewayFlag = 2;

  std::int32_t code = 0;  // request code, or response code when is_response(); wire/codes.h
  Language language;
  std::int16_t version = 0;  // client version, passed through; wire/codes.h has the one that we announce
  std::int32_t opaque = 0;   // pairs a response with its request on one connection
  std::int32_t flag = 0;
  std::string remark;
  Fields fields;
  Serialization serialization = Serialization::json;
  std::string body;

  bool is_response() const { return (flag & kResponseFlag) != 0; }
  bool is_oneway() const { return (flag & kOnewayFlag) != 0; }
};

// A request of ours: our language and version, opaque still 0 (the connection assigns it).
Command make_request(std::int32_t code);

// A response to `request`: same opaque and serialization, response flag set.
Command make_response(const Command& request, std::int32_t response_code, std::string_view remark = {});

}  // namespace gantry::wire
