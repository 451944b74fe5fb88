// GET_CONTROLLER_CONFIG (1010): the settings of this controller, as lines of a properties file.
#include "controller/handlers/handlers.h"
#include "controller/config/live_settings.h"

namespace gantry::controller {

void handle_get_config(ControllerContext& controller, remoting::Request&& request) {
  send_body(request.reply, controller.settings.text());
}

}  // namespace gantry::controller
