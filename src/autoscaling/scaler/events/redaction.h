// What an Event must not show. More people can read Events than Secrets or the scaler's log, and any option can come
// from a Secret.
#pragma once

#include "base/redaction.h"
#include "triggers/credentials.h"
#include "triggers/definition.h"

namespace gantry::scaler {

// The values that no Event may show, by option name: every `xFromEnv` option, custom headers, query parameters, and
// the trigger's named credentials, which may be read from their files.
triggers::Parameters secrets_of(const triggers::Parameters& metadata, const triggers::Credentials& credentials);

}  // namespace gantry::scaler
