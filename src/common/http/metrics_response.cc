#include "http/metrics_response.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <vector>

#include "base/invariant.h"
#include "base/parse_number.h"
#include "net/background_log.h"
#include "net/buffer_memory.h"
#include "net/certificate_expiry.h"
#include "prometheus/text_writer.h"

namespace gantry::http {
namespace {

using prometheus::SeriesType;

std::string& build_labels() {
  static std::string labels;
  return labels;
}

double unix_seconds() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

const double kStartTimeS = unix_seconds();

// The fields of /proc/self/stat, by their numbers in proc(5).
class ProcessStat {
 public:
  static constexpr std::size_t kThreads = 20, kVirtualBytes = 23, kResidentPages = 24;

  ProcessStat() {
    std::string line;
    std::getline(std::ifstream("/proc/self/stat"), line);
    std::istringstream rest(line.substr(line.rfind(')') + 1));  // The second field, the name, can contain spaces.
    for (std::string field; rest >> field;) fields_.push_back(std::move(field));
  }

  std::optional<std::int64_t> field(std::size_t number) const {
    constexpr std::size_t kFirst = 3;
    if (number - kFirst >= fields_.size()) return std::nullopt;
    return parse_number<std::int64_t>(fields_[number - kFirst]);
  }

 private:
  std::vector<std::string> fields_;
};

std::optional<std::int64_t> open_descriptors() {
  // Since Linux 6.2 the directory's size is the count, which saves listing a proxy's many sockets.
  struct stat status = {};
  if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0) return status.st_size;
  std::error_code error;
  std::int64_t count = -1;  // The listing has a descriptor itself.
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; !error && entry != end;
       entry.increment(error))
    ++count;
  return error ? std::nullopt : std::optional(count);
}

void write_process_metrics(prometheus::TextWriter& out) {
  const auto gauge = [&](std::string_view name, std::string_view help, std::optional<std::int64_t> value) {
    out.family(name, SeriesType::gauge, help);
    if (value) out.sample("", *value);
  };
  if (timespec cpu{}; clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) == 0) {
    out.family("process_cpu_seconds_total", SeriesType::counter, "User and system CPU time.");
    out.sample("", static_cast<double>(cpu.tv_sec) + static_cast<double>(cpu.tv_nsec) / 1e9);
  }
  const ProcessStat process;
  auto resident = process.field(ProcessStat::kResidentPages);
  if (resident) *resident *= sysconf(_SC_PAGESIZE);
  gauge("process_resident_memory_bytes", "Resident memory.", resident);
  gauge("process_virtual_memory_bytes", "Virtual memory.", process.field(ProcessStat::kVirtualBytes));
  gauge("process_threads", "Operating system threads.", process.field(ProcessStat::kThreads));
  gauge("process_open_fds", "Open file descriptors.", open_descriptors());
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0)
    gauge("process_max_fds", "Limit of open file descriptors.", static_cast<std::int64_t>(limit.rlim_cur));
  out.family("process_start_time_seconds", SeriesType::gauge, "Start time of the process, since the Unix epoch.");
  out.sample("", kStartTimeS);
}

void write_buffer_metrics(prometheus::TextWriter& out) {
  const net::BufferStats& stats = net::buffer_stats();
  out.family("gantry_buffer_bytes", SeriesType::gauge, "Memory of the requests and responses on remoting connections.");
  out.sample("", stats.bytes.load());
  out.family("gantry_buffer_limit_bytes", SeriesType::gauge, "The limit of gantry_buffer_bytes.");
  out.sample("", stats.limit_bytes.load());
  out.family("gantry_buffer_pauses_total", SeriesType::counter, "Times that a connection had to wait for memory.");
  out.sample("", stats.pauses.load());
  out.family("gantry_buffer_closed_connections_total", SeriesType::counter, "Connections closed to free memory.");
  out.sample("", stats.closed_connections.load());
}

}  // namespace

void set_build_info(std::string version, std::string commit) {
  build_labels() = prometheus::labels({{"version", version}, {"commit", commit}});
}

Response metrics_response(std::string series) {
  constexpr std::size_t kBytesMax = 8'192;
  prometheus::TextWriter out(kBytesMax);
  out.family("gantry_build_info", SeriesType::gauge, "Always 1; the labels identify the binary.");
  out.sample(build_labels(), 1);
  out.family("gantry_internal_errors_total", SeriesType::counter, "Broken invariants and escaped exceptions: bugs.");
  out.sample("", static_cast<std::int64_t>(internal_error_count()));
  out.family("gantry_log_dropped_lines_total", SeriesType::counter,
             "Log lines dropped because nobody read them in time.");
  out.sample("", static_cast<std::int64_t>(net::dropped_log_lines()));
  if (const auto certificates = net::served_certificates(); !certificates.empty()) {
    out.family("gantry_certificate_expiry_timestamp_seconds", SeriesType::gauge,
               "When a certificate that this process serves, or the CA that verifies its clients, expires.");
    for (const auto& one : certificates)
      out.sample(prometheus::labels({{"file", one.file}, {"usage", one.usage}}), one.not_after_s);
  }
  write_buffer_metrics(out);
  write_process_metrics(out);
  series += out.take();
  return {200, std::string(prometheus::kContentType), std::move(series), {}};
}

}  // namespace gantry::http
