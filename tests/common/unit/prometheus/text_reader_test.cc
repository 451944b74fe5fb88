#include "prometheus/text_reader.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace gantry::prometheus {
namespace {

std::string samples_of_lag(std::string_view text) {
  const auto samples = read_samples(text, "lag");
  if (!samples) return samples.error().message;
  std::string shown;
  for (const ScrapedSample& sample : *samples) {
    for (const auto& [name, value] : sample.labels) shown += fmt::format("{}=<{}> ", name, value);
    shown += fmt::format("{:g};", sample.value);
  }
  return shown;
}

TEST(TextReader, ReadsTheSamplesOfOneMetric) {
  const std::pair<const char*, const char*> cases[] = {
      {"", ""},
      {"# HELP lag Messages\nlag_total 9\nother{broken\nlag 3", "3;"},
      {"\xEF\xBB\xBFlag 1.5E3\r\nlag +Inf\r\nlag NaN\r\n", "1500;inf;nan;"},
      {"lag{} -2 1700000000 # {trace=\"a\"} 1", "-2;"},
      {" lag { b = \"2\" ,\ta=\"1\" } 4", "a=<1> b=<2> 4;"},
      {R"(lag{a="1",} 4)", "a=<1> 4;"},
      {R"(lag{a="\"},\\n\n"} 4)", "a=<\"},\\n\n> 4;"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(samples_of_lag(text), expected) << text;
}

TEST(TextReader, NamesTheLineOfAnInvalidSample) {
  for (const std::string line : {"lag", "lag many", "lag 1x", R"(lag{a=1"} 1)", R"(lag{a"1"} 1)", R"(lag{="1"} 1)",
                                 R"(lag{a="1} 1)", R"(lag{a="1" b="2"} 1)", R"(lag{a="1",a="2"} 1)", R"(lag{a="1" 1)"})
    EXPECT_EQ(samples_of_lag("lag 1\n" + line), "line 2 is not a valid sample of lag") << line;
}

TEST(TextReader, LimitsTheNumberOfSamples) {
  std::string text;
  for (int i = 0; i < 100'000; ++i) text += "lag 1\n";
  EXPECT_TRUE(read_samples(text, "lag"));
  EXPECT_EQ(samples_of_lag(text + "lag 1\n"), "lag has more than 100000 samples");
}

}  // namespace
}  // namespace gantry::prometheus
