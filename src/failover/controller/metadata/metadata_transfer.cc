#include "controller/metadata/metadata_transfer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/parse_number.h"

namespace gantry::controller {

namespace {

// Reads the tables of one request, page by page if the broker can. Other brokers ignore the fields and send everything.
class TableReader : public std::enable_shared_from_this<TableReader> {
 public:
  using Done = std::function<void(Result<BrokerMetadata>)>;

  TableReader(BrokerCall call, std::string address, std::int32_t code, Done done)
      : call_(std::move(call)), address_(std::move(address)), code_(code), done_(std::move(done)) {}

  void read_page() {
    wire::Command request = wire::make_request(code_);
    if (std::ranges::count(kDefinitionRequests, code_) > 0) {
      request.fields.add(reads_topics() ? "topicSeq" : "groupSeq", std::to_string(rows_));
      request.fields.add(reads_topics() ? "maxTopicNum" : "maxGroupNum", std::to_string(kPageRows));
      request.fields.add("dataVersion", version_);
    }
    call_(address_, std::move(request), kMetadataTimeoutMs,
          std::bind_front(&TableReader::add_page, shared_from_this()));
  }

 private:
  static constexpr int kPageRows = 2'000;
  static constexpr int kPagesMax = 500;  // The reading then fails.

  bool reads_topics() const { return code_ == wire::request_code::kGetAllTopicConfig; }

  void add_page(const Result<wire::Command>& response) {
    if (!response) return done_(std::unexpected(response.error()));
    BrokerMetadata part;
    const MetadataPage page = add_metadata(part, code_, *response);
    if (!part.unknown.empty()) return done_(std::move(part));
    if (++pages_ > kPagesMax)
      return done_(fail(Errc::resource_exhausted, "a table did not end within {} pages", kPagesMax));
    if (std::exchange(version_, page.version) != page.version && rows_ > 0) {  // The rows have moved.
      tables_ = {};
      rows_ = 0;
      return read_page();
    }
    tables_.entries.merge(part.entries);
    rows_ += page.rows;
    const auto total =
        parse_number<std::size_t>(response->fields.get(reads_topics() ? "totalTopicNum" : "totalGroupNum"));
    if (rows_ < total.value_or(0)) return read_page();
    done_(std::move(tables_));
  }

  BrokerCall call_;
  std::string address_;
  std::int32_t code_;
  Done done_;
  BrokerMetadata tables_;
  std::string version_;
  std::size_t rows_ = 0;
  int pages_ = 0;
};

}  // namespace

void read_metadata(const BrokerCall& call, const std::string& address, std::span<const std::int32_t> requests,
                   std::function<void(const Result<MetadataPtr>&)> done) {
  struct Reading {
    std::function<void(const Result<MetadataPtr>&)> done;
    std::size_t awaited = 0;
    BrokerMetadata metadata{};
    std::optional<Error> error{};
  };
  const auto reading = std::make_shared<Reading>(Reading{.done = std::move(done), .awaited = requests.size()});
  for (const std::int32_t code : requests) {
    const auto add = [reading](Result<BrokerMetadata> tables) {
      if (tables) {
        reading->metadata.entries.merge(tables->entries);
        reading->metadata.unknown.merge(tables->unknown);
      } else {
        reading->error = tables.error();
      }
      if (--reading->awaited > 0) return;
      if (reading->error) return reading->done(std::unexpected(*reading->error));
      reading->done(std::make_shared<const BrokerMetadata>(std::move(reading->metadata)));
    };
    std::make_shared<TableReader>(call, address, code, add)->read_page();
  }
}

}  // namespace gantry::controller
