#include "proxy/filters/filter_chain.h"

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <ranges>

#include "proxy/protocol/named_broker.h"
#include "proxy/upstream/upstream_session.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"

namespace gantry::proxy {

std::shared_ptr<FilterChain> FilterChain::create(const FilterStage& stage, std::shared_ptr<UpstreamSession> session) {
  std::shared_ptr<FilterChain> chain(new FilterChain(stage, std::move(session)));
  for (const FilterFactory& factory : stage.factories) {
    if (auto filter = factory(FilterContext(chain, chain->filters_.size())))
      chain->filters_.push_back(std::move(filter));
  }
  return chain;
}

void FilterChain::run_from(std::size_t position, ActiveRequest&& request) {
  for (; position < filters_.size(); ++position) {
    if (filters_[position]->on_request(request) == FilterStatus::stop) return;
  }
  if (last_step_) last_step_(request);
  stage_.route(std::move(request));
}

FilterStatus FilterChain::on_broker_request(remoting::Request& request, std::string_view broker) {
  for (const auto& filter : filters_ | std::views::reverse) {
    if (filter->on_broker_request(request, broker) == FilterStatus::stop) return FilterStatus::stop;
  }
  return FilterStatus::next;
}

HandOver FilterChain::hand_over() {
  HandOver state = HandOver::not_needed;
  for (const auto& filter : filters_) state = std::max(state, filter->hand_over());
  return state;
}

void FilterChain::close() {
  for (const auto& filter : filters_) filter->on_close();
  std::exchange(filters_, {}).clear();  // A filter's destructor may still use the chain.
}

const std::shared_ptr<remoting::Peer>& FilterContext::client() const { return chain_->session_->client(); }

bool FilterContext::is_gateway() const { return chain_->session_->is_gateway(); }

bool FilterContext::is_open() const { return !chain_->filters_.empty(); }

void FilterContext::set_last_step(std::function<void(ActiveRequest&)> step) const {
  chain_->last_step_ = std::move(step);
}

ActiveRequest FilterContext::take(ActiveRequest& request) const {
  chain_->stage_.recorder.record(request, request.broker_name());
  return std::move(request);
}

void FilterContext::resume(ActiveRequest&& request) const { chain_->run_from(position_ + 1, std::move(request)); }

void FilterContext::call(wire::Command request, std::optional<std::string> broker, OnResponse on_response,
                         Via via) const {
  ActiveRequest active;
  active.reply = remoting::Reply(request, std::move(on_response));
  active.broker = broker ? std::move(broker) : named_broker(request);
  active.command = std::move(request);
  active.from = client();
  active.session = chain_->session_;
  active.is_internal = true;
  active.is_shared = via == Via::shared;
  resume(std::move(active));
}

boost::asio::awaitable<wire::Command> FilterContext::call(wire::Command request, std::string broker,
                                                          std::chrono::milliseconds timeout, Via via) const {
  struct Pending {
    rocketmq::Wakeup arrived;
    wire::Command response = wire::make_response({}, wire::response_code::kSystemError, "no response in time");
  };
  const auto pending = std::make_shared<Pending>(rocketmq::Wakeup(co_await boost::asio::this_coro::executor));
  auto store = [pending](wire::Command&& response) {
    pending->response = std::move(response);
    pending->arrived.notify();
  };
  call(std::move(request), std::move(broker), std::move(store), via);
  co_await pending->arrived.wait(timeout);
  co_return std::move(pending->response);
}

}  // namespace gantry::proxy
