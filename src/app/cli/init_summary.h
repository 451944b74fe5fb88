// What `gantry init --all` tells the user beside its objects, with the command for each thing that it has left out.
#pragma once

#include "cli/init_run.h"
#include "init/discovery/next_step.h"

namespace gantry::cli {

// The step as a command for the same cluster, from the place where the user ran this one. It has no secret.
std::string next_command(const InitOptions& options, const init::Inventory& inventory, bool is_in_scaler,
                         const init::NextStep& step);

class InitSummary {
 public:
  // The arguments must outlive this object.
  InitSummary(const InitOptions& options, const init::Inventory& inventory, bool is_in_scaler)
      : options_(options), inventory_(inventory), is_in_scaler_(is_in_scaler) {}

  void add_object(std::string line) { objects_.push_back(std::move(line)); }
  void add_finding(std::string line, const init::NextStep& step = {});
  // For an option that differs from an existing object.
  void add_unapplied(const std::string& flag, const init::ObjectId& id) { unapplied_[flag].push_back(id); }

  // The objects come first, so that what needs attention stays on the screen.
  std::vector<std::string> lines() const;

 private:
  std::string step_line(const init::NextStep& step) const;

  const InitOptions& options_;
  const init::Inventory& inventory_;
  bool is_in_scaler_;
  std::vector<std::string> objects_;
  std::vector<std::string> findings_;
  std::map<std::string, std::vector<init::ObjectId>> unapplied_;
};

}  // namespace gantry::cli
