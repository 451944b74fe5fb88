#include "up/load_command.h"

#include <utility>

#include "workload/own_program.h"
#include "workload/pod_command.h"

namespace gantry::up {

LoadCommand::LoadCommand(boost::asio::io_context& io, std::vector<std::string> words,
                         const kube::StringMap& environment, std::string log_file)
    : program_(words.front()), output_({}, std::move(log_file)) {
  kube::PodTemplate pod;
  pod.containers.emplace_back().name = "load";
  pod.local_command = std::move(words);
  const auto command = workload::pod_command({}, pod, {"load", "default", {}}, environment, workload::own_program());
  if (!command) {
    error_ = command.error().message;
    return;
  }
  auto process = workload::Process::start(io, *command,
                                          {.on_started = [](pid_t) {},
                                           .on_output = [this](std::string_view bytes) { on_output(bytes); },
                                           .on_exit = [this](const workload::Exit& exit) { on_exit(exit); }});
  if (process) {
    process_ = std::move(*process);
  } else {
    error_ = process.error().message;
  }
}

void LoadCommand::stop() {
  if (process_) std::exchange(process_, nullptr)->abandon();
}

std::vector<std::string> LoadCommand::take_phases() { return std::exchange(phases_, {}); }

void LoadCommand::on_output(std::string_view bytes) {
  constexpr std::size_t kLineBytesMax = 500, kPhasesMax = 16;  // The rest is only in the log.
  output_.append(bytes, std::chrono::system_clock::now());
  for (const char byte : bytes) {
    if (byte == '\n') {
      if (line_.starts_with("phase: ") && phases_.size() < kPhasesMax) phases_.push_back(line_);
      line_.clear();
    } else if (line_.size() < kLineBytesMax) {
      line_ += byte;
    }
  }
}

void LoadCommand::on_exit(const workload::Exit& exit) {
  constexpr std::size_t kLastLines = 3;
  process_.reset();
  output_.end_line(std::chrono::system_clock::now());
  succeeded_ = exit.code == 0;
  if (succeeded_) return;
  error_ = fmt::format("{} {}", program_, workload::to_string(exit));
  if (const std::string last = output_.last_words(kLastLines, 0); !last.empty()) error_ += ": " + last;
}

}  // namespace gantry::up
