// What a proxy needs of its connection to a broker, beyond Peer. Every peer from Client::open() is one.
//
// Nobody repeats a one-way message, so a connection that has carried one outlasts a pause of its server. Neither abort(),
// leave() nor an expired request closes it, until the server has been silent for the client's idle timeout.
#pragma once

#include <cstdint>

namespace gantry::remoting {

class UpstreamPeer {
 public:
  // Whether further one-way requests can wait for the server.
  enum class Room : std::uint8_t {
    available,
    soon,  // The memory budget is tight, but the server is reading.
    none,  // A quarter of `unsent_bytes_max` waits, or the budget is tight and the server has stalled.
  };

  virtual ~UpstreamPeer() = default;

  virtual Room room() const = 0;
  virtual bool carries_oneway_messages() const = 0;
  // Fails the requests in flight, in a later turn. Closes the connection, unless it carries one-way messages.
  virtual void abort() = 0;
};

}  // namespace gantry::remoting
