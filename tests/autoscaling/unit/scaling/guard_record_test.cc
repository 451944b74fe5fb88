#include "scaling/delay/guard/guard_record.h"

#include <gtest/gtest.h>

#include <fstream>

#include "paths.h"
#include "scaling/delay/guard/bottleneck.h"

namespace gantry::scaling {
namespace {

std::string sample_record() {
  std::ifstream file(gantry::test::source_dir() + "/tests/compat/guard-record-1.json");
  std::string line;
  std::getline(file, line);
  return line;
}

TEST(GuardRecord, WritesWhatItReads) {
  EXPECT_EQ(encode_guard_record(decode_guard_record(sample_record()).value()), sample_record());
}

TEST(GuardRecord, ADamagedOneIsRejectedOrGivesAValidSize) {
  const std::string whole = sample_record();
  ASSERT_FALSE(whole.empty());
  for (size_t at = 0; at < whole.size(); ++at) {
    EXPECT_FALSE(decode_guard_record(whole.substr(0, at)));
    for (const char* damage : {"", "0", "-1", "1e999", "1e-300", "99999999999", "null", "[]", "x"}) {
      const auto record = decode_guard_record(std::string(whole).replace(at, 1, damage));
      if (!record) continue;
      BottleneckDetector detector(600);
      detector.restore(record->state, 0);
      EXPECT_GE(detector.update({15, 3, true, true, 7}).value().replicas_max, 1);
      EXPECT_GE(detector.update({30, 6, true, true, 7, {{4, 4, true}}}).value().replicas_max, 1);
    }
  }
}

TEST(GuardRecord, MayCarryAProvenRate) {
  GuardRecord record = decode_guard_record(sample_record()).value();
  EXPECT_EQ(record.proof.rate.at_least, 0);
  record.proof = {{120.5}, -60};
  const std::string text = encode_guard_record(record);
  EXPECT_TRUE(text.ends_with(R"(,"proven":{"rate":120.5,"age_s":60}})")) << text;
  EXPECT_EQ(encode_guard_record(decode_guard_record(text).value()), text);
  record.proof.rate = {1e300};
  EXPECT_FALSE(decode_guard_record(encode_guard_record(record)));
}

}  // namespace
}  // namespace gantry::scaling
