#include "queueing/client_id.h"

#include <gtest/gtest.h>

#include <vector>

namespace gantry::queueing {
namespace {

TEST(ClientId, HidesTheSecretAndFindsTheProcess) {
  struct Case {
    std::string id, shown, pid;
  };
  for (const Case& one : std::vector<Case>{
           {"h@key|secret|billing|7", "h@key|***|billing|7", "7"},
           {"h@key|12345678|2024|7", "h@key|***|2024|7", "7"},
           {"h@key|se|c@9@ret|billing|7@STREAM", "h@key|***|billing|7@STREAM", "7"},
           {"h@key|secret|billing|7|881273400123", "h@key|***|billing|7|881273400123", "7"},
           {"h@key|billing|7|881273400123", "h@key|billing|7|881273400123", "7"},
           {"h@billing|7", "h@billing|7", "7"},
           {"h@7#8812734", "h@7#8812734", "7"},
           {"h@a|b|c|d", "h@a|b|c|d", ""},
           {"|||", "|||", ""},
           {"", "", ""},
       }) {
    EXPECT_EQ(shown_client_id(one.id), one.shown);
    EXPECT_EQ(pid_of_client(one.id), one.pid) << one.id;
  }
}

}  // namespace
}  // namespace gantry::queueing
