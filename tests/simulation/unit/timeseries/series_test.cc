#include "timeseries/series.h"

#include <gmock/gmock.h>

namespace gantry::timeseries {
namespace {

std::string read_as_text(std::string_view file, const ReadOptions& options = {}) {
  const auto series = read_series(file, options);
  if (!series) return series.error().message;
  std::string text;
  for (const Point& point : series->points) text += fmt::format("{}={:g} ", point.at_ms, point.value.value_or(-1));
  return text;
}

TEST(Series, ReadsOneLoadInManySpellings) {
  for (const char* file : {
           "t_s,rate\n0,1.5\n60,1200\n",
           "0,1.5\r60,1200",
           "\xEF\xBB\xBFsep=;\r\nt_s;rate\r\n0;1,5\r\n\r\n60;1.200\r\n;\r\n",
           "Orders, by minute\n# exported\nrate\tminutes\n1.5\t0\n1,200\t1\n",
           "t_s,rate,lag\n60,\"1,200.0\",7\n0,1.5,7\nTotal,1201.5\n",
           "t_s,orders per minute\n0,90\n60,72000\n",
           "Time,orders per minute\n,-\n2026-01-31 12:00,90\n2026-01-31 12:01,72000\n",
           "count,period\n90,2026-01-31 12:00\n72000,2026-01-31 12:01\n",
           "period,count\n(UTC),(messages)\n2026-01-31 12:00,90\n2026-01-31 12:01,72000\n",
           "\"Time\",\"{a=\"\"b\"\",c}\"\n2026-01-31 23:59:30,1.50 req/s\n2026-02-01 00:00:30,1.20K req/s\n",
           "Time,orders\n1769860800000,1.5\n1769860860000,1.2e3\n",
           "Series;Time;Value\na;2026-03-29T01:59:00+01:00;1.5\na;2026-03-29T03:00:00+02:00;1200\n",
           "Date,Time,rate\n1/31/2026,11:59 PM,1.5\n2/1/2026,12:00 AM,1200\n",
           "Zeit;Rate\n01.02.2026 23:59;1,5\n02.02.2026 00:00;1 200\n",
           "Time,rate\n46053.5,1.5\n46053.500694,1200\n",
           R"({"data":{"result":[{"metric":{},"values":[[1769860800,"1.5"],[1769860860,"1200"]]}]}})",
           R"({"MetricDataResults":[{"Id":"m","Label":"MessagesInPerSec","Values":[1200,1.5],
               "Timestamps":["2026-03-02T10:01:00+00:00","2026-03-02T10:00:00Z"]}]})",
           R"({"MetricDataResults":[{"Id":"m","Label":"OrdersPerMinute","Timestamps":[1769860860],"Values":[72000]},
                                    {"Id":"m","Label":"OrdersPerMinute","Timestamps":[1769860800],"Values":[90]}]})",
       }) {
    EXPECT_EQ(read_as_text(file), "0=1.5 60000=1200 ") << file;
  }
}

TEST(Series, ReadsUtf16InBothByteOrders) {
  std::string little = "\xFF\xFE";
  std::string big = "\xFE\xFF";
  for (const char letter : std::string_view("t_s\trate\r\n0\t1.5\r\n60\t1200\r\n")) {
    little += {letter, '\0'};
    big += {'\0', letter};
  }
  EXPECT_EQ(read_as_text(little), "0=1.5 60000=1200 ");
  EXPECT_EQ(read_as_text(big), "0=1.5 60000=1200 ");
}

TEST(Series, NamesTheLineAndCause) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"PK\x03\x04", "save it as CSV"},
      {R"({"status":"error","error":"parse error"})", "the query failed"},
      {R"([{"values":[[0,"1"],[60]]}])", "sample 2: expected [time, value]"},
      {R"({"MetricDataResults":[{"Id":"m","Timestamps":[1],"Values":[]}]})", "as many Timestamps as Values"},
      {R"({"MetricDataResults":[{"Id":"m","Timestamps":[],"Values":[]}]})", "no values"},
      {R"({"MetricDataResults":[{"Id":"m","StatusCode":"Forbidden"}]})", R"(the query "m" failed)"},
      {R"({"MetricDataResults":[]})", "expected one series, got 0"},
      {"t_s;rate\n0;5\n60;1.200\n", R"(line 3: "1.200" is ambiguous)"},
      {"t_s,rate\n0,\"1,200\"\n", R"(line 2: "1,200" is ambiguous)"},
      {"t_s,rate\n0,5\n60,1,200\n", "line 3: expected 2 columns, got 3"},
      {"Time,rate\n01/02/2026,1\n02/02/2026,1\n", R"(line 3: "02/02/2026" is ambiguous)"},
      {"Time,rate\n2026-02-28,1\n2026-02-30,1\n", "line 3: expected seconds or a time"},
      {"Time,a,b\n0,1,2\n", R"(line 1: expected one column named "rate", got "a", "b")"},
      {"t_s,rate\n0,1\n#DIV/0!,2\n", "line 3: expected a number"},
      {"t_s,lag\n0,1\n", "pass this file to --readings"},
      {"Time,orders\nUTC,per hour\n2026-01-31 12:00,90\n2026-01-31 12:01,9\n", "line 2: expected a time and a value"},
      {"t_s,rate\n0,many\n5,1\n", "line 2: expected a number"},
      {"t_s,rate\n0,1\n5,-1\n", "line 3: expected a value from 0"},
      {"t_s,rate\n0,1\n5,1\n5,2\n", "line 4: the time is repeated"},
      {"t_s,rate\n0,1\n9,1\n5,2\n", "line 4: the time goes backwards"},
      {"t_s,rate\n0,1\n1e300,1\n", "line 3: the time is more than a year"},
      {"t_s,rate\n0,\"1\n", "line 2: a quote is not closed"},
      {"{\n\"data\": nope}", "line 2: invalid JSON"},
      {R"([{"values":[]},{"values":[]}])", "expected one series, got 2"},
      {R"([{"metric":{"__name__":"in_total"},"values":[[0,"1"]]}])", "is a counter"},
      {"Time,kafka_topic_partition_current_offset\n0,5\n60,5\n", "is a counter"},
      {"Time,bytes\n0,400\n7,300\n", "--load-unit events"},
      {"Time,x\n0,400\n0.25,300\n0.5,300\n", "several rows a second"},
      {"Time,x\n0,1\n0,1\n0,1\n1,1\n1,1\n", "3 rows repeat"},
      {"Time,increase(x[$__rate_interval])\n0,1\n60,2\n", "pass --load-unit per-row"},
      {"Series;Time;Value\na;0;1\na;9;1\nb;0;2\nb;9;2\n", R"(expected one series, got 2: "a", "b")"},
      {"\x1F\x8B\x08", "compressed with gzip"},
      {"BZh91AY&SY", "compressed with bzip2"},
      {"[" + std::string(kPointsMax, ','), "more than 1000000 samples"},
      {R"([{"value":[1,"1"]}])", "query_range"},
  };
  for (const auto& [file, message] : cases) EXPECT_THAT(read_as_text(file), testing::HasSubstr(message));
}

TEST(Series, OptionsResolveAmbiguity) {
  EXPECT_EQ(read_as_text("t_s;rate\n0;1.200\n", {.decimal = "comma"}), "0=1200 ");
  EXPECT_EQ(read_as_text("Time,a,b\n0,1,2\n", {.column = "B"}), "0=2 ");
  EXPECT_EQ(read_as_text("Time,rate\n01/02/2026,1\n02/02/2026,1\n", {.date_order = "dmy"}), "0=1 86400000=1 ");
}

std::string notes_of(std::string_view file) { return fmt::format("{}", fmt::join(read_series(file, {})->notes, "\n")); }

TEST(Series, TakesTheUnitFromTheHeader) {
  const std::vector<std::pair<std::string, double>> seconds_by_header = {
      {"value", 1},
      {"count", 120},
      {"MessageCount", 120},
      {"count per second", 1},
      {"discount", 1},
      {"messages per 5 minutes", 300},
      {"msgs/min", 60},
      {"orders / min", 60},
      {"orders /m", 60},
      {"NumberOfMessagesSent", 120},
      {"job:orders:increase5m", 300},
      {"orders (/min)", 60},
      {"orders per day", 86'400},
      {"hourly orders", 3'600},
      {"rpm", 60},
      {"GET /m/orders", 1},
      {"bytes/s", 1},
      {"sum(increase(orders_total[5m]))", 300},
      {"sum(increase(orders_total[5m])) / 300", 1},
      {"increase(orders_total[$__interval])", 120},
      {"sum by (count) (rate(orders_total[5m])) * 60", 60},
      {R"(sum(rate(requests_count{path="/m/orders"}[1m])))", 1},
      {R"({path="api/m"})", 1},
  };
  for (const auto& [header, seconds] : seconds_by_header) {
    EXPECT_EQ(read_as_text(fmt::format("Time;{}\n0;86400\n120;0\n", header)),
              fmt::format("0={:g} 120000=0 ", 86'400 / seconds))
        << header;
  }
  EXPECT_THAT(notes_of("Time,value\n0,1\n"), testing::HasSubstr("assuming messages per second"));
  EXPECT_THAT(notes_of("Time,count\n0,1\n60,1\n"), testing::HasSubstr("per row (one per minute)"));
}

TEST(Series, AnOptionNamesTheUnit) {
  EXPECT_EQ(read_as_text("t,x\n0,600\n300,900\n", {.unit = "per-row"}), "0=2 300000=3 ");
  EXPECT_EQ(read_as_text("t,count\n0,600\n300,900\n", {.unit = "per-second"}), "0=600 300000=900 ");
  EXPECT_EQ(read_as_text("t,x_total\n0,100\n10,150\n20,30\n", {.unit = "counter"}), "0=5 10000=3 20000=3 ");
  EXPECT_EQ(read_as_text("time\n0.5\n0\n3\n0.5\n", {.unit = "events"}), "0=3 1000=0 3000=1 4000=0 ");
}

TEST(Series, RefusesAnUnnamedCounterThatPauses) {
  std::string file = "Time,value\n";
  for (int i = 0; i < 30; ++i) file += fmt::format("{},{}\n", 60 * i, 5'000'000 + 6'000 * (i == 9 ? 8 : i));
  EXPECT_THAT(read_as_text(file), testing::HasSubstr("is a counter"));
}

TEST(Series, NotesGapsAndRepeatedRows) {
  EXPECT_THAT(notes_of(R"([{"values":[[0,"9"],[60,"9"],[21660,"1"],[21720,"1"]]}])"),
              testing::HasSubstr("1 gap without samples, the longest of 6 h"));
  EXPECT_THAT(notes_of("t_s,rate\n0,300\n600,1100\n3600,1100\n"), testing::Not(testing::HasSubstr("gap")));
  EXPECT_THAT(notes_of("t,x\n0,1\n5,2\n5,2\n9,1\n"), testing::HasSubstr("dropped 1 repeated row"));
}

TEST(Series, SelectsOrAddsUpSeries) {
  const char* rows = "Series;Time;Value\na;0;1\na;9;2\nb;0;10\nb;9;20\n";
  const char* json =
      R"([{"metric":{"p":"1"},"values":[[0,"1"],[9,"2"]]},{"metric":{"p":"10"},"values":[[0,"10"],[9,"20"]]}])";
  EXPECT_EQ(read_as_text(rows, {.column = "b"}), "0=10 9000=20 ");
  for (const char* selector : {R"(p="1")", R"({p!="10"})", R"(p=~"1|2")", R"("p":"1")"})
    EXPECT_EQ(read_as_text(json, {.column = selector}), "0=1 9000=2 ") << selector;
  for (const char* file :
       {rows, json, "Time,a,b\n0,1,10\n9,2,20\n", "time,partition,x\n0,0,1\n0,1,10\n9,0,2\n9,1,20\n"})
    EXPECT_EQ(read_as_text(file, {.sum = true}), "0=11 9000=22 ") << file;
  EXPECT_EQ(read_as_text(R"([{"values":[[0,"1"],[9,"1"]]},{"values":[[18,"5"],[27,"5"]]}])", {.sum = true}),
            "0=1 9000=1 18000=5 27000=5 ")
      << "one pod replaces another";
}

TEST(Series, MissingValuesAreNotZero) {
  EXPECT_EQ(read_as_text("t_s,x\n0,5\n1,\n2,7\n"), "0=5 1000=5 2000=7 ");
  EXPECT_EQ(read_as_text("t_s,x\n0,5\n1,\n2,7\n", {.quantity = Quantity::lag}), "0=5 1000=-1 2000=7 ");
}

TEST(Series, TurnsTheCountsOfAReportIntoRates) {
  EXPECT_EQ(read_as_text(R"({"samples":[{"t_s":0,"incoming":0},{"t_s":1,"incoming":null},{"t_s":2,"incoming":10},
                                        {"t_s":3,"incoming":40}]})"),
            "0=5 2000=30 3000=0 ");
}

}  // namespace
}  // namespace gantry::timeseries
