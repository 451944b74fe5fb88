#include "doctor/access_doctor.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

#include "http/client.h"
#include "http/page_url.h"

namespace gantry::doctor {
namespace {

// A gauge without labels that is 1 while the role is open.
struct OpenGauge {
  std::string_view role, name, open, closed, advice;
};

constexpr std::array kOpenGauges = {
    OpenGauge{"proxy", "gantry_proxy_acl_unchecked", "a broker stores users that neither it nor this proxy checks",
              "no broker needs --acl, or the proxy's settings decide that",
              "start the proxy with --acl (chart: acl.enabled), or with --acl=false"},
    OpenGauge{"scaler", "gantry_scaler_open",
              "anyone who reaches the gRPC port can make the scaler send requests to any address",
              "callers or addresses are restricted",
              "set grpc.tls.clientCa, or sources.NAME.allowedAddresses for every source (chart: hardened.yaml)"},
};

}  // namespace

void advise_on_open_gauges(const std::string& address, std::string_view metrics, Findings& findings) {
  for (const OpenGauge& gauge : kOpenGauges) {
    std::string check = fmt::format("{} {} access", gauge.role, address);
    if (metrics.contains(fmt::format("\n{} 1\n", gauge.name))) {
      findings.add(Findings::State::warning, std::move(check), std::string(gauge.open), std::string(gauge.advice));
      return;
    }
    if (metrics.contains(fmt::format("\n{} 0\n", gauge.name))) {
      findings.add(Findings::State::ok, std::move(check), std::string(gauge.closed));
      return;
    }
  }
  findings.add(Findings::State::failed, address, "its metrics do not say who may use it",
               "expected a proxy or a scaler");
}

boost::asio::awaitable<Findings> diagnose_access(std::vector<std::string> addresses) {
  Findings findings;
  for (const std::string& address : addresses) {
    std::string url = http::page_url(address);
    if (!url.ends_with("/metrics")) url += "/metrics";
    http::GetOptions options;
    options.body_bytes_max = std::size_t{256} << 20;  // A scaler can also serve an exporter's series.
    const auto response = co_await http::get(std::move(url), std::move(options));
    if (response && response->status == 200) {
      advise_on_open_gauges(address, response->body, findings);
      continue;
    }
    findings.add(Findings::State::failed, address,
                 response ? fmt::format("/metrics returned HTTP {}", response->status) : response.error().message,
                 "give a proxy's --admin-listen or a scaler's --metrics-listen address");
  }
  co_return findings;
}

}  // namespace gantry::doctor
