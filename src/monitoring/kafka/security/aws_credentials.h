// Finds AWS credentials and signs a token for Amazon MSK with them. The instance metadata service is never used.
#pragma once

#include "kafka/security/token_provider.h"

namespace gantry::kafka {

// Takes the first of: the settings' keys, keys in the environment, a web identity token (IRSA), and the container
// credentials endpoint (EKS Pod Identity, ECS). Then assumes the settings' role, if any. Retries transient failures,
// and blocks until `deadline` at most. The token ends with its credentials. No error contains a secret.
Result<IssuedToken> issue_msk_token(const ConnectionSettings& settings, Clock::time_point deadline);

}  // namespace gantry::kafka
