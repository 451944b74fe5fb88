#include "wire/header_json_compact.h"

#include <gtest/gtest.h>

#include "wire/header_json.h"

namespace gantry::wire {
namespace {

constexpr std::string_view kJavaSend =
    R"({"code":310,"extFields":{"a":"p","b":"T","i":"WAIT\u0001true\u0002"},"flag":0,"language":"JAVA","opaque":-12,)"
    R"("serializeTypeCurrentRPC":"JSON","version":479})";
constexpr std::string_view kGoRequest =
    R"({"code":200050,"language":"GO","version":317,"opaque":2147483647,"flag":0,"remark":"","extFields":{"t":""}})";

// The header as it is written after reading, with each field's value; or "invalid".
std::string read_and_written(std::string_view header) {
  Command command;
  if (!decode_json_header(header, {}, command)) return "invalid";
  std::string text;
  encode_json_header(command, text);
  for (const auto& [name, value] : command.fields) text.append(name).append("=").append(value);
  return text;
}

TEST(CompactJsonHeader, TakesTheHeadersOfStockClients) {
  for (const std::string_view header : {kJavaSend, kGoRequest}) {
    Command command;
    EXPECT_TRUE(decode_compact_json_header(header, {}, command)) << header;
    EXPECT_FALSE(command.fields.as_read(Serialization::json).empty()) << header;
  }
}

TEST(CompactJsonHeader, LeavesTooManyFieldsToTheTolerantReader) {
  Command command;
  EXPECT_FALSE(decode_compact_json_header(kJavaSend, {.fields_max = 2}, command));
  EXPECT_TRUE(command.fields.empty());
}

// A leading space keeps a header from the compact reader.
TEST(CompactJsonHeader, AgreesWithTheTolerantReaderAfterAnyChangeOfOneByte) {
  for (const std::string_view original : {kJavaSend, kGoRequest}) {
    std::vector<std::string> headers;
    for (std::size_t at = 0; at < original.size(); ++at) {
      headers.emplace_back(original.substr(0, at));
      headers.push_back(std::string(original).erase(at, 1));
      for (const char byte : std::string_view("\"\\,:{}-09a ~\x01\x1f\x7f\x80\xc3\xff")) {
        headers.push_back(std::string(original).insert(at, 1, byte));
        headers.push_back(std::string(original).replace(at, 1, 1, byte));
      }
    }
    for (const std::string& header : headers)
      EXPECT_EQ(read_and_written(header), read_and_written(" " + header)) << header;
  }
}

}  // namespace
}  // namespace gantry::wire
