# What the tests, and the demos with Apache's brokers, add to the portable toolchain. `make run` does not download it.
name: gantry-peers
channels:
  - conda-forge
  - nodefaults
dependencies:
  - openjdk=25.0.2
  - maven=3.9.16
  - git=2.56.0
