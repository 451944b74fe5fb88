#include "proxy/filters/stored_message.h"

#include "wire/codes.h"

namespace gantry::proxy {

void read_stored_message(const FilterContext& context, StoredMessageQuery lookup, FilterContext::OnResponse done) {
  wire::Command request = wire::make_request(wire::request_code::kViewMessageById);
  request.fields.add("offset", std::to_string(lookup.offset));
  if (!lookup.topics.front().empty()) request.fields.add("topic", lookup.topics.front());
  lookup.topics.erase(lookup.topics.begin());
  if (lookup.signer) wire::sign(request, *lookup.signer);
  auto broker = lookup.broker;
  context.call(std::move(request), std::move(broker),
               [context, rest = std::move(lookup), done = std::move(done)](wire::Command&& response) mutable {
                 if (response.code != wire::response_code::kNoPermission || rest.topics.empty())
                   return done(std::move(response));
                 read_stored_message(context, std::move(rest), std::move(done));
               });
}

}  // namespace gantry::proxy
