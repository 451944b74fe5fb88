#include "injection/containers.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "base/parse_number.h"

namespace gantry::injection {
namespace {

// A sidecar follows a switch of any group, but gets the consumers' keys only if its pod names one.
bool may_convert(const Settings& s) {
  return s.has("pull-via-pop") || s.has("pull-via-pop-orderly") || s.has("pull-via-pop-unordered");
}

namespace json = boost::json;
using Texts = std::vector<std::string>;

json::array array_of(const Texts& texts) { return json::array(texts.begin(), texts.end()); }

// Braces around one JSON value can mean that value or an array of it, depending on the compiler.
json::array array_with(json::value item) { return json::array(1, item); }

int number_of(const std::string& text) { return parse_number<int>(text).value_or(0); }

// NAME of each setting NAME-secret that this sidecar has a use for.
Texts mounted_secrets(const Settings& s) {
  Texts names;
  if (s.has("xds-tls-secret") && s.has("xds")) names.emplace_back("xds-tls");
  if (s.has("upstream-ca-secret")) names.emplace_back("upstream-ca");
  if (s.has("credentials-secret") && (s.has("grpc-port") || may_convert(s))) names.emplace_back("credentials");
  return names;
}

// Each value is in the same argument as its flag, so it cannot be read as another flag.
Texts proxy_args(const Settings& s, const Options& options) {
  Texts args{"proxy", s.has("xds") ? "--xds=" + s["xds"] : "--namesrv=" + s["name-servers"], "--listen=" + s.address(),
             fmt::format("--admin-listen={}:{}", s.is_on("expose-admin") ? "" : "127.0.0.1", s["admin-port"]),
             "--admin-drain-from=127.0.0.1"};
  if (s.has("broker-ports")) args.push_back("--broker-ports=" + s["broker-ports"]);
  for (const std::string& rename : s.list("consumer-groups")) args.push_back("--consumer-group=" + rename);
  for (const std::string& group : s.list("pull-via-pop")) args.push_back("--pull-via-pop=" + group);
  for (const std::string& group : s.list("pull-via-pop-orderly")) args.push_back("--pull-via-pop-orderly=" + group);
  for (const std::string& group : s.list("pull-via-pop-unordered")) args.push_back("--pull-via-pop-unordered=" + group);
  if (s.has("pull-via-pop-concurrency")) args.push_back("--pull-via-pop-concurrency=" + s["pull-via-pop-concurrency"]);
  if (may_convert(s) && s.has("credentials-secret"))
    args.emplace_back("--pull-via-pop-credentials=/etc/gantry/credentials/credentials");
  if (s.has("grpc-port")) {
    args.push_back("--grpc-listen=127.0.0.1:" + s["grpc-port"]);
    if (s.has("grpc-invisible")) args.push_back("--grpc-invisible=" + s["grpc-invisible"]);
    // Only the pod reaches the sidecar, and its remoting clients may sign with other keys.
    if (s.has("credentials-secret"))
      args.insert(args.end(), {"--grpc-credentials=/etc/gantry/credentials/credentials", "--acl=false"});
  }
  if (s.has("xds") && s.has("xds-tls-secret")) {
    args.emplace_back("--xds-tls-ca=/etc/gantry/xds-tls/ca.crt");
    args.emplace_back("--xds-tls-cert=/etc/gantry/xds-tls/tls.crt");
    args.emplace_back("--xds-tls-key=/etc/gantry/xds-tls/tls.key");
  }
  if (s.has("upstream-ca-secret")) args.emplace_back("--upstream-tls-ca=/etc/gantry/upstream-ca/ca.crt");
  args.insert(args.end(), options.extra_args.begin(), options.extra_args.end());
  return args;
}

json::object resources_of(const Settings& s) {
  json::object resources;
  for (const std::string kind : {"request", "limit"}) {
    json::object amounts;
    for (const std::string name : {"cpu", "memory"}) {
      const std::string& amount = s[fmt::format("{}-{}", name, kind)];
      if (!amount.empty()) amounts[name] = amount;
    }
    if (!amounts.empty()) resources[kind + "s"] = std::move(amounts);
  }
  return resources;
}

// The kubelet's HTTP probes come from outside the pod, where the admin port is closed.
json::object probe_of(const Settings& s, bool needs_routes, int period_s, int timeout_s, int failures) {
  Texts command{"/usr/bin/gantry", "sidecar", "probe", "--admin=127.0.0.1:" + s["admin-port"]};
  if (needs_routes) command.emplace_back("--ready");
  json::object probe;
  probe["exec"].emplace_object()["command"] = array_of(command);
  probe["periodSeconds"] = period_s;
  probe["timeoutSeconds"] = timeout_s;
  probe["failureThreshold"] = failures;
  return probe;
}

// Within Pod Security `restricted`.
json::object restricted_context(const std::string& user) {
  json::object context;
  context["runAsNonRoot"] = true;
  if (!user.empty()) context["runAsUser"] = number_of(user);
  context["allowPrivilegeEscalation"] = false;
  context["readOnlyRootFilesystem"] = true;
  context["capabilities"].emplace_object()["drop"] = array_with("ALL");
  context["seccompProfile"].emplace_object()["type"] = "RuntimeDefault";
  return context;
}

json::object container_of(std::string_view name, const Options& options, const Texts& args) {
  json::object container;
  container["name"] = name;
  container["image"] = options.image;
  container["imagePullPolicy"] = options.pull_policy;
  container["args"] = array_of(args);
  return container;
}

json::object sidecar_container(const Settings& s, const Options& options) {
  json::object container = container_of(kSidecarName, options, proxy_args(s, options));
  container["restartPolicy"] = "Always";
  if (s.is_on("expose-admin")) {
    container["ports"] =
        array_with(json::object{{"name", "gantry-admin"}, {"containerPort", number_of(s["admin-port"])}});
  }
  container["startupProbe"] = probe_of(s, s.is_on("wait-for-routes"), 1, 5, 300);
  container["livenessProbe"] = probe_of(s, false, 30, 10, 3);
  container["resources"] = resources_of(s);
  container["securityContext"] = restricted_context(s["run-as-user"]);
  json::array mounts;
  for (const std::string& name : mounted_secrets(s)) {
    mounts.emplace_back(json::object{
        {"name", std::string(kVolumePrefix) + name}, {"mountPath", "/etc/gantry/" + name}, {"readOnly", true}});
  }
  if (!mounts.empty()) container["volumeMounts"] = std::move(mounts);
  return container;
}

json::object capture_container(const Settings& s, const Options& options, const std::string& mesh_user) {
  Texts args{"sidecar", "capture", "--exempt-user=" + s["run-as-user"],
             fmt::format("--redirect={}:{}", s["capture-port"], s["port"])};
  if (s.has("capture-grpc-port"))
    args.push_back(fmt::format("--redirect={}:{}", s["capture-grpc-port"], s["grpc-port"]));
  if (!mesh_user.empty()) args.push_back("--mesh-user=" + mesh_user);
  json::object container = container_of(kCaptureName, options, args);
  container["resources"] = resources_of(s);
  // Kubernetes gives added capabilities only to root.
  json::object context = restricted_context("0");
  context["runAsNonRoot"] = false;
  context["capabilities"].as_object()["add"] = array_with("NET_ADMIN");
  container["securityContext"] = std::move(context);
  return container;
}

}  // namespace

json::array init_containers(const Settings& settings, const Options& options, const std::string& mesh_user) {
  json::array containers;
  if (settings.is_on("capture")) containers.emplace_back(capture_container(settings, options, mesh_user));
  containers.emplace_back(sidecar_container(settings, options));
  return containers;
}

json::array secret_volumes(const Settings& settings) {
  json::array volumes;
  for (const std::string& name : mounted_secrets(settings)) {
    json::object volume;
    volume["name"] = std::string(kVolumePrefix) + name;
    volume["secret"].emplace_object()["secretName"] = settings[name + "-secret"];
    volumes.emplace_back(std::move(volume));
  }
  return volumes;
}

}  // namespace gantry::injection
