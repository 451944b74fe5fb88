#include "wire/lite.h"

#include "wire/body_json.h"

namespace gantry::wire {

GANTRY_WIRE_BODY(LiteSubscriptionCtlRequestBody);
GANTRY_WIRE_BODY(LiteGroupInfo);

}  // namespace gantry::wire
