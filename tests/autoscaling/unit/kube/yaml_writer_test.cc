#include <gtest/gtest.h>

#include "yaml/writer.h"

namespace gantry::yaml {
namespace {

std::string written(const std::string& text) {
  Node node;
  node.kind = Node::Kind::scalar;
  node.text = text;
  std::string out;
  write_block(node, "", out);
  return out;
}

TEST(YamlWriter, QuotesOnlyWhatAReaderCouldMistake) {
  for (const std::string text : {"12:30", "2026-01-01T10:00:00Z", "0o17", "<<", "---", "- a", "a #b", "off", ""})
    EXPECT_EQ(written(text), '"' + text + "\"\n");
  for (const std::string text : {"--listen=:8080", "100m", "10.0.0.1:9876", "two words", "订单"})
    EXPECT_EQ(written(text), text + "\n");
  EXPECT_EQ(written("a\u2028\"b\"\n"), "\"a\\u2028\\\"b\\\"\\n\"\n");
}

TEST(YamlWriter, WritesALongKeyAsAnExplicitKey) {
  Entry entry;
  entry.key = std::string(1'025, 'k');
  std::string out;
  write_entry(entry, "  - ", out);
  EXPECT_EQ(out, "  - ? " + entry.key + "\n    : null\n");
}

}  // namespace
}  // namespace gantry::yaml
