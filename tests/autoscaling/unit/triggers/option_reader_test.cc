#include "triggers/option_reader.h"

#include <gtest/gtest.h>

namespace gantry::triggers {
namespace {

TEST(OptionReader, OptionsInSecondsTakeDurations) {
  const struct {
    const char* name;
    const char* text;
    std::optional<double> number;
    std::optional<std::int64_t> integer;
  } cases[] = {
      {"targetDelaySeconds", "120", 120, 120},
      {"targetDelaySeconds", "2m", 120, 120},
      {"lagSecondsThreshold", " 1h1m30s ", 3'690, 3'690},
      {"targetDelaySeconds", "1500ms", 1.5, std::nullopt},
      {"targetDelaySeconds", "0s", 0, std::nullopt},
      {"targetDelaySeconds", "2 min", std::nullopt, std::nullopt},
      {"targetDelaySeconds", "-2m", std::nullopt, std::nullopt},
      {"lagThreshold", "2m", std::nullopt, std::nullopt},
  };
  for (const auto& one : cases) {
    const TriggerDefinition definition{.metadata = {{one.name, one.text}}};
    OptionReader reader(definition);
    EXPECT_EQ(reader.number(one.name), one.number) << one.text;
    EXPECT_EQ(reader.integer(one.name, 1), one.integer) << one.text;
    EXPECT_EQ(reader.finish().empty(), one.number && one.integer) << one.text;
  }
}

}  // namespace
}  // namespace gantry::triggers
