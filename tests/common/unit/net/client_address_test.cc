#include "net/client_address.h"

#include <gtest/gtest.h>

namespace gantry::net {
namespace {

TEST(ClientAddress, GivenAddressesOfAllFormsThenTheyAreReadOrEmpty) {
  EXPECT_EQ(address_of_remote("10.1.2.3:5151"), "10.1.2.3");
  EXPECT_EQ(address_of_remote("/10.1.2.3:5151"), "10.1.2.3");
  EXPECT_EQ(address_of_remote("[fd00::1]:80"), "fd00::1");
  EXPECT_EQ(address_of_remote("[::ffff:10.1.2.3]:80"), "10.1.2.3");
  EXPECT_EQ(address_of_remote("fd00:0:0:0:0:0:0:1:80"), "fd00::1");  // as Java writes it
  EXPECT_EQ(address_of_remote("host:80"), "");
  EXPECT_EQ(address_of_remote(""), "");
  EXPECT_EQ(address_of_client_id("10.1.2.3@17#5"), "10.1.2.3");
  EXPECT_EQ(address_of_client_id("pod-1@17#5"), "");
  EXPECT_EQ(address_of_client_id("10.1.2.3"), "");
}

}  // namespace
}  // namespace gantry::net
