#include "controller/metadata/log_comparison.h"

#include <boost/json/value.hpp>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/json_members.h"
#include "controller/metadata/metadata_transfer.h"
#include "wire/codes.h"
#include "wire/fastjson.h"

namespace gantry::controller {

namespace {

constexpr std::size_t kComparedEpochsMax = 3;

// From the response to GET_BROKER_EPOCH_CACHE.
std::vector<std::int64_t> last_epoch_starts(const Result<wire::Command>& response) {
  if (!succeeded(response)) return {};
  const boost::json::value cache = wire::parse_fastjson(response->body).value_or(boost::json::value());
  std::set<std::int64_t> starts;
  for (const boost::json::value& epoch : items_in(cache, "epochList")) {
    const auto start = integer_in(epoch, "startOffset");
    // For offset 0, a broker returns the first message that it still has.
    if (start > 0 && start < integer_in(cache, "maxOffset")) starts.insert(*start);
  }
  while (starts.size() > kComparedEpochsMax) starts.erase(starts.begin());
  return {starts.begin(), starts.end()};
}

void compare_message(const BrokerCall& call, const std::string& master, const std::string& slave, std::int64_t offset,
                     const std::function<void(bool differs)>& done) {
  wire::Command request = wire::make_request(wire::request_code::kViewMessageById);
  request.fields.add("offset", std::to_string(offset));
  call(slave, request, kMetadataTimeoutMs, [=](const Result<wire::Command>& copy) {
    if (!succeeded(copy)) return done(false);
    call(master, request, kMetadataTimeoutMs, [done, bytes = copy->body](const Result<wire::Command>& original) {
      done(succeeded(original) && original->body != bytes);
    });
  });
}

}  // namespace

void find_other_messages(const BrokerCall& call, const std::string& master, const std::string& slave,
                         std::function<void(std::optional<std::int64_t>)> done) {
  call(master, wire::make_request(wire::request_code::kGetBrokerEpochCache), kMetadataTimeoutMs,
       [=, done = std::move(done)](const Result<wire::Command>& response) {
         const std::vector<std::int64_t> starts = last_epoch_starts(response);
         const auto found = std::make_shared<std::optional<std::int64_t>>();
         const auto compare = [=](std::size_t index, const TaskDone& compared) {
           compare_message(call, master, slave, starts[index], [found, compared, start = starts[index]](bool differs) {
             if (differs) *found = start;
             compared();
           });
         };
         for_each_index(starts.size(), 1, compare, [done, found] { done(*found); });
       });
}

}  // namespace gantry::controller
