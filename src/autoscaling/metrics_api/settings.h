// The YAML of the metrics API: the section `metricsApi` of the scaler's configuration, as a schema with its errors.
#pragma once

#include "kube/schema.h"
#include "metrics_api/config.h"

namespace gantry::metrics_api {

// tls (certificate, key), requestHeader (clientCa, allowedNames, usernameHeaders), defaultCluster,
// watchPods, podNamespace, podSelector, clusters[] (name, metadata, namespaces), metrics[] (name, unit, cluster, metadata, namespaces, objects, labels),
// podMetrics[] (name, series, selector, aggregation, port, path, namespaces).
kube::Reader<Config> config_reader(triggers::SourceTable sources);

}  // namespace gantry::metrics_api
