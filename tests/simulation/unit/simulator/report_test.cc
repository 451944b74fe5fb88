#include "simulator/report.h"

#include <gmock/gmock.h>

#include <boost/json/serialize.hpp>
#include <regex>

namespace gantry::simulator {
namespace {

using testing::HasSubstr;
using testing::Not;

// It grows from one replica to two. Its rates and its lag are unknown.
Outcome short_outcome() {
  Outcome outcome{.name = "<a>", .samples = std::vector<Sample>(2), .target_ms = 30'000};
  outcome.samples[0].replicas = 1;
  outcome.samples[1].replicas = 2;
  outcome.samples[1].at_ms = 60'000;
  outcome.samples[1].oldest_age_ms = 1'000;
  return outcome;
}

TEST(Report, NamesOnlyThePoliciesThatMissThePercentile) {
  const Outcome outcome{.name = "a", .target_ms = 30'000, .late_share = 0.02, .miss_cause = "why"};
  EXPECT_THAT(miss_sentences({outcome}, 99),
              testing::ElementsAre("a misses the target for p99, with 2.00 % over 30 s: why."));
  EXPECT_THAT(miss_sentences({outcome}, 95), testing::IsEmpty());
  EXPECT_EQ(late_text({}), "-");
}

TEST(Report, JsonHasTheSamplesOnRequest) {
  EXPECT_THAT(boost::json::serialize(report_json({short_outcome()}, true)), HasSubstr(R"("lag":null)"));
  EXPECT_THAT(boost::json::serialize(report_json({short_outcome()}, false)), Not(HasSubstr("samples")));
}

TEST(Report, BothPagesDrawOnlyWhatIsKnown) {
  for (const std::string& page : {report_html({short_outcome()}, {}, "Saves"),
                                  observation_html("w", {0, 60'000}, {short_outcome()}, {}, "Saves")}) {
    EXPECT_THAT(page, HasSubstr(">Saves</p>"));
    EXPECT_THAT(page, HasSubstr("M46.0 58.0H496.0L496.0 8.0")) << "the replicas change in a step";
    EXPECT_THAT(page, HasSubstr(R"(y="33.0" dy="-4" text-anchor="end">target 30 s)")) << "on an axis up to 40 s";
    for (const char* absent : {"<a>", "Lag in messages", "PEAK LAG"}) EXPECT_THAT(page, Not(HasSubstr(absent)));
  }
}

TEST(Report, TheTimeAxisHasRoundTimesInOneUnit) {
  const std::pair<std::int64_t, const char*> cases[] = {{60, "0 s,15 s,30 s,45 s,60 s,"},
                                                        {899, "0 min,5 min,10 min,"},
                                                        {7'200, "0 min,30 min,60 min,90 min,120 min,"},
                                                        {86'400, "0 h,6 h,12 h,18 h,24 h,"},
                                                        {14 * 86'400, "0 d,3 d,6 d,9 d,12 d,"}};
  const std::regex label(R"(y="125"[^>]*>([^<]*))");
  for (const auto& [seconds, expected] : cases) {
    Outcome outcome = short_outcome();
    outcome.samples[1].at_ms = seconds * 1'000;
    std::string chart = report_html({outcome}, {}), labels;
    chart.resize(chart.find("</svg>"));
    for (std::sregex_iterator it(chart.begin(), chart.end(), label), end; it != end; ++it) labels += it->str(1) + ",";
    EXPECT_EQ(labels, expected);
  }
}

TEST(Report, DrawsThePeaksAndSaysHowTheFinalLagDiffers) {
  Outcome outcome = short_outcome();
  outcome.samples[0].rate = outcome.samples[1].rate = 50;
  outcome.samples[1].lag = 0;
  outcome.peaks = outcome.samples;
  outcome.peaks[0].rate = 5'000;
  EXPECT_THAT(report_html({outcome}, {}), testing::AllOf(HasSubstr(">5k<"), Not(HasSubstr("wait for a commit"))));
  outcome.samples[1].lag = 500;
  EXPECT_THAT(report_html({outcome}, {}), HasSubstr("wait for a commit"));
}

TEST(Report, ALongRunKeepsItsExtremes) {
  Outcome outcome = short_outcome();
  outcome.samples.resize(2'000, Sample(outcome.samples.back()));
  EXPECT_THAT(report_html({outcome}, {}), HasSubstr("M46.0 8.0V58.0"));
}

}  // namespace
}  // namespace gantry::simulator
