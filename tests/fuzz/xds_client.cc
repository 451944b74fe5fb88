// A sequence of ADS responses, separated by "\n--\n", for a client that has subscribed to the topic "orders".
#include "fuzz.h"
#include "xds_client/topic_cache.h"

namespace client = gantry::xds_client;

FUZZ_TARGET(input) {
  static constexpr std::string_view kSeparator = "\n--\n";
  for (const auto protocol : {client::Protocol::delta, client::Protocol::state_of_the_world}) {
    client::AdsSession session{client::Node{}};
    client::TopicCache cache(session, {});
    session.stream_opened(protocol);
    std::int64_t now_ms = 0;
    for (std::string_view rest = input; !rest.empty(); now_ms += 500) {
      const std::size_t end = rest.find(kSeparator);
      const client::Topic& topic = *cache.fetch("orders", now_ms).value();
      session.take_requests();
      if (const auto update = session.receive(rest.substr(0, end))) cache.apply(*update, now_ms);
      rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + kSeparator.size());
      cache.expire_fetches(now_ms);
      cache.sweep(now_ms);
      if (topic.state != client::TopicState::ready) continue;
      FUZZ_CHECK(topic.route);
      for (const auto& queues : topic.route->data.queue_datas) FUZZ_CHECK(cache.brokers().contains(queues.broker_name));
    }
  }
}
