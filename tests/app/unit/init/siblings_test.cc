#include "init/siblings.h"

#include <gtest/gtest.h>

namespace gantry::init {
namespace {

TEST(ProcessOfClient, ReadsTheFormsOfRocketmqsClients) {
  const std::pair<std::string_view, ClientProcess> cases[] = {
      {"10.0.0.1@7#8812734", {"10.0.0.1", "7"}},
      {"10.0.0.1@7", {"10.0.0.1", "7"}},
      {"10.0.0.1@7#8812734@STREAM", {"10.0.0.1", "7"}},
      {"10.0.0.1@namesrv:9876@7@8812734", {"10.0.0.1", "7"}},
      {"shop-5d9f@1@0@k2x9", {"shop-5d9f", "1"}},
      {"10.0.0.1@DEFAULT", {"10.0.0.1", ""}},
      {"", {"", ""}},
  };
  for (const auto& [client_id, process] : cases) EXPECT_EQ(process_of_client(client_id), process) << client_id;
}

TEST(FindSiblings, TellsCertainGroupsFromDoubtfulOnes) {
  const GroupProcesses all{
      {"own", {{"a", "1"}, {"b", "1"}}}, {"same", {{"a", "1"}}},          {"shared", {{"a", "1"}, {"c", "1"}}},
      {"unknown-process", {{"a", ""}}},  {"other-process", {{"a", "2"}}}, {"partly-elsewhere", {{"a", ""}, {"c", ""}}},
  };
  std::map<std::string, bool> is_certain;
  for (const Sibling& sibling : find_siblings(all, {"own"})) is_certain[sibling.group] = sibling.doubt.empty();
  EXPECT_EQ(is_certain, (std::map<std::string, bool>{{"same", true}, {"shared", false}, {"unknown-process", false}}));
  EXPECT_TRUE(find_siblings(all, {"stopped"}).empty());
}

}  // namespace
}  // namespace gantry::init
