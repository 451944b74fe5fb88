// Reads the replica count of any kind that has a scale subresource.
#pragma once

#include "kube/scaled_object.h"
#include "kube_api/client.h"

namespace gantry::kube_api {

class ScaleReader {
 public:
  ScaleReader(std::shared_ptr<Client> client, std::string namespace_name, kube::ScaleTargetRef target)
      : client_(std::move(client)), namespace_(std::move(namespace_name)), target_(std::move(target)) {}

  // spec.replicas. Needs `get` on the subresource. This object must outlive the call.
  boost::asio::awaitable<Result<std::int32_t>> read();

 private:
  boost::asio::awaitable<Result<std::string>> discover_path();

  std::shared_ptr<Client> client_;
  std::string namespace_;
  kube::ScaleTargetRef target_;
  std::string path_;  // empty until discovery has succeeded
};

}  // namespace gantry::kube_api
