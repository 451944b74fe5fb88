// The port of --grpc-listen. Each gRPC client enters the pipeline like a remoting connection.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>

#include "messaging_server/front_end.h"
#include "proxy/config/config.h"
#include "proxy/downstream/connection_manager.h"

namespace gantry::proxy {

class AccessControl;

class GrpcListener {
 public:
  // Does nothing without --grpc-listen. An error names the setting. `access` is null if nobody is checked.
  Result<void> start(boost::asio::io_context& io, const Config& config, ConnectionManager& connections,
                     AccessControl* access);
  // Starts to drain the gRPC clients. Call the result when the others have drained: `done` runs after both. Null if
  // `done` is.
  std::function<void()> drain(std::function<void()> done);
  void stop();

 private:
  std::unique_ptr<messaging_server::FrontEnd> front_end_;
};

}  // namespace gantry::proxy
