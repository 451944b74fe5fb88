// Runs the program of a gantry/load-command annotation once. Lives on the thread of its io_context.
#pragma once

#include "kube/schema.h"
#include "workload/output.h"
#include "workload/process.h"

namespace gantry::up {

class LoadCommand {
 public:
  // Starts the program, with $(NAME) expanded from `environment`. `log_file` may be empty.
  LoadCommand(boost::asio::io_context& io, std::vector<std::string> words, const kube::StringMap& environment,
              std::string log_file);
  ~LoadCommand() { stop(); }
  LoadCommand(const LoadCommand&) = delete;
  LoadCommand& operator=(const LoadCommand&) = delete;

  void stop();  // kills the program and its descendants

  bool succeeded() const { return succeeded_; }
  const std::string& error() const { return error_; }  // empty unless it has failed
  // The lines that it has printed since the last call, and that start with "phase: ".
  std::vector<std::string> take_phases();

 private:
  void on_output(std::string_view bytes);
  void on_exit(const workload::Exit& exit);

  std::string program_;
  workload::Output output_;
  std::shared_ptr<workload::Process> process_;
  std::string line_;
  std::vector<std::string> phases_;
  bool succeeded_ = false;
  std::string error_;
};

}  // namespace gantry::up
