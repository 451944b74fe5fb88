#include "controller/metadata/log_comparison.h"

#include <array>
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
constexpr std::size_t kTopicsTriedAtOnce = 4;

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

using MessageRead = std::function<void(std::optional<std::string> bytes)>;

// Reads messages by their offset in the log. With ACL, brokers after 5.5.1 require the request to name the message's
// topic, and deny any other. No request returns that topic, so after a denial each of the master's topics is tried.
class MessageReader : public std::enable_shared_from_this<MessageReader> {
 public:
  MessageReader(BrokerCall call, std::string master) : call_(std::move(call)), master_(std::move(master)) {}

  void read(const std::string& address, std::int64_t offset, const MessageRead& done) {
    view(address, offset, last_topic_,
         [self = shared_from_this(), address, offset, done](const Result<wire::Command>& response) {
           if (succeeded(response)) return done(response->body);
           if (!is_denial(response)) return done(std::nullopt);
           self->list_topics([self, address, offset, done] { self->try_each_topic(address, offset, done); });
         });
  }

 private:
  static bool is_denial(const Result<wire::Command>& response) {
    return response && response->code == wire::response_code::kNoPermission;
  }

  void view(const std::string& address, std::int64_t offset, const std::string& topic, BrokerResponse done) const {
    wire::Command request = wire::make_request(wire::request_code::kViewMessageById);
    request.fields.add("offset", std::to_string(offset));
    if (!topic.empty()) request.fields.add("topic", topic);
    call_(address, std::move(request), kMetadataTimeoutMs, std::move(done));
  }

  void list_topics(const TaskDone& done) {
    static constexpr std::array kTopicTable{wire::request_code::kGetAllTopicConfig};
    if (std::exchange(has_listed_topics_, true)) return done();
    read_metadata(call_, master_, kTopicTable, [self = shared_from_this(), done](const Result<MetadataPtr>& master) {
      if (master) {
        for (const auto& [key, config] : (*master)->entries) self->topics_.push_back(key.topic);
      }
      done();
    });
  }

  void try_each_topic(const std::string& address, std::int64_t offset, const MessageRead& done) {
    struct Search {
      bool has_ended = false;
      std::optional<std::string> bytes;
    };
    const auto search = std::make_shared<Search>();
    const auto try_topic = [self = shared_from_this(), search, address, offset](std::size_t index,
                                                                                const TaskDone& tried) {
      if (search->has_ended) return tried();
      self->view(address, offset, self->topics_[index],
                 [self, search, index, tried](const Result<wire::Command>& response) {
                   search->has_ended |= !is_denial(response);
                   if (succeeded(response)) {
                     search->bytes = response->body;
                     self->last_topic_ = self->topics_[index];
                   }
                   tried();
                 });
    };
    for_each_index(topics_.size(), kTopicsTriedAtOnce, try_topic, [search, done] { done(search->bytes); });
  }

  BrokerCall call_;
  std::string master_;
  bool has_listed_topics_ = false;
  std::vector<std::string> topics_;
  std::string last_topic_;  // Of the last message that needed one. Its copy on the other broker usually has the same.
};

void compare_message(const std::shared_ptr<MessageReader>& reader, const std::string& master, const std::string& slave,
                     std::int64_t offset, const std::function<void(bool differs)>& done) {
  reader->read(slave, offset, [=](const std::optional<std::string>& copy) {
    if (!copy) return done(false);
    reader->read(master, offset,
                 [done, copy](const std::optional<std::string>& original) { done(original && original != copy); });
  });
}

}  // namespace

void find_other_messages(const BrokerCall& call, const std::string& master, const std::string& slave,
                         std::function<void(std::optional<std::int64_t>)> done) {
  call(master, wire::make_request(wire::request_code::kGetBrokerEpochCache), kMetadataTimeoutMs,
       [=, done = std::move(done)](const Result<wire::Command>& response) {
         const std::vector<std::int64_t> starts = last_epoch_starts(response);
         const auto found = std::make_shared<std::optional<std::int64_t>>();
         const auto reader = std::make_shared<MessageReader>(call, master);
         const auto compare = [=](std::size_t index, const TaskDone& compared) {
           compare_message(reader, master, slave, starts[index],
                           [found, compared, start = starts[index]](bool differs) {
                             if (differs) *found = start;
                             compared();
                           });
         };
         for_each_index(starts.size(), 1, compare, [done, found] { done(*found); });
       });
}

}  // namespace gantry::controller
