// Any bytes as an xDS resource: decoding fails with a reason, or gives a value that survives encoding.
#include <google/protobuf/stubs/logging.h>

#include "fuzz.h"
#include "xds/codec.h"

namespace {

template <class Resource>
void check_decoder(gantry::Result<Resource> (*decode)(std::string_view), std::string_view input) {
  const auto resource = decode(input);
  if (!resource) {
    FUZZ_CHECK(resource.error().code == gantry::Errc::invalid_argument && !resource.error().message.empty());
    return;
  }
  FUZZ_CHECK(resource->name == gantry::xds::resource_name(input));
  const std::string encoded = gantry::xds::encode(*resource);
  const auto again = decode(encoded);
  FUZZ_CHECK(again && gantry::xds::encode(*again) == encoded);
}

}  // namespace

FUZZ_TARGET(input) {
  const google::protobuf::LogSilencer silencer;  // Protobuf logs every string that is not UTF-8.
  check_decoder(gantry::xds::decode_route_configuration, input);
  check_decoder(gantry::xds::decode_cluster, input);
  check_decoder(gantry::xds::decode_load_assignment, input);
}
