// Runs one connection's filters, and hands what passes them to the router.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "proxy/filters/filter.h"
#include "proxy/telemetry/request_recorder.h"

namespace gantry::proxy {

// What all chains share. It outlives them.
struct FilterStage {
  std::vector<FilterFactory> factories;
  RequestRecorder& recorder;
  std::function<void(ActiveRequest&&)> route;  // The next stage.
};

class FilterChain {
 public:
  // The filters keep the chain alive until close().
  static std::shared_ptr<FilterChain> create(const FilterStage& stage, std::shared_ptr<UpstreamSession> session);

  void on_request(ActiveRequest&& request) { run_from(0, std::move(request)); }
  FilterStatus on_broker_request(remoting::Request& request, std::string_view broker);
  HandOver hand_over();
  // Notifies and releases the filters. Later requests go straight to the router.
  void close();

 private:
  friend class FilterContext;
  FilterChain(const FilterStage& stage, std::shared_ptr<UpstreamSession> session)
      : stage_(stage), session_(std::move(session)) {}
  void run_from(std::size_t position, ActiveRequest&& request);

  const FilterStage& stage_;
  const std::shared_ptr<UpstreamSession> session_;
  std::vector<std::shared_ptr<Filter>> filters_;
  std::function<void(ActiveRequest&)> last_step_;
};

}  // namespace gantry::proxy
