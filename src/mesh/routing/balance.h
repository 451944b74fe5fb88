// Which queue a message goes to where the proxy chooses it, and not the producer. Rules: the load balancers of Envoy's clusters; by key, as
// RocketMQ's SelectMessageQueueByHash does it in a producer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace gantry::routing {

enum class Balance {
  producer,       // the queue that it named
  round_robin,    // all queues in turn
  least_request,  // of two random queues that whose broker has less under way
  random,
  key,  // messages with one key go to one queue, as long as the queues stay the same
};
std::string_view to_string(Balance balance);
inline constexpr std::pair<std::string_view, Balance> kBalances[] = {{"producer", Balance::producer},
                                                                     {"round_robin", Balance::round_robin},
                                                                     {"least_request", Balance::least_request},
                                                                     {"random", Balance::random},
                                                                     {"key", Balance::key}};

// What a route says of messages that are sent.
struct Sending {
  Balance balance = Balance::producer;
  // On other brokers, of a message that surely was not stored. Not said: one, but none by key, which has its own queue.
  std::optional<std::uint32_t> retries;

  bool moves_messages() const { return balance != Balance::producer || retries.value_or(0) > 0; }
  std::uint32_t retries_max() const { return retries.value_or(balance == Balance::key ? 0 : 1); }
};

struct BrokerLoad {
  std::int32_t queues = 0;  // that can be written
  std::size_t active = 0;   // requests under way there
};
struct Place {
  std::size_t broker = 0;
  std::int32_t queue = 0;
};
// What the number of choose() is, of a message without a key.
enum class Draw { turn, random };
Draw draw_of(Balance balance);
// number: as draw_of() says, or number_of_key(). nullopt: there is no queue.
std::optional<Place> choose(Balance balance, std::span<const BrokerLoad> brokers, std::uint64_t number);

// Which of several things, by their weights. number: a random one, or the hash of a key. nullopt: all weights are 0.
std::optional<std::size_t> choose_by_weight(std::span<const std::uint32_t> weights, std::uint64_t number);
std::uint64_t hash_of(std::string_view key);  // FNV-1a: the same in all proxies

// The number of a key for choose(), which makes it the queue that SelectMessageQueueByHash takes for the same text.
std::uint64_t number_of_key(std::string_view key, std::span<const BrokerLoad> brokers);

}  // namespace gantry::routing
