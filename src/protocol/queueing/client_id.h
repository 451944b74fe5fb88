// Reads the client IDs of RocketMQ's clients, such as HOST@PID#TIME and HOST@PID@INDEX@TIME.
#pragma once

#include <string>
#include <string_view>

namespace gantry::queueing {

// The ID as it may appear in metrics, messages and logs. Some versions of Spring Cloud Stream's binder use
// HOST@ACCESS_KEY|SECRET_KEY|GROUP|PID, whose secret becomes "***".
std::string shown_client_id(std::string_view client_id);

std::string host_of_client(std::string_view client_id);
// Empty if the ID does not contain it.
std::string pid_of_client(std::string_view client_id);

}  // namespace gantry::queueing
