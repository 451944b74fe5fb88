# The compiler and libraries of the portable build: `make dist`, `make image`, and whatever runs with PRESET=portable.
# The sysroot sets the oldest glibc that the binary runs on. On arm64, tools/conda-env selects the linux-aarch64
# packages.
name: gantry
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx_linux-64=16.2.0
  - sysroot_linux-64=2.28
  - cmake=4.4.4
  - ninja=1.13.2
  - ccache=4.14
  - pkg-config=0.29.2
  - patchelf=0.19.2
  - rust=1.96.0
  - nodejs=26.10.0
  - python=3.15.1
  - libboost-devel=1.91.0
  - rocksdb=11.8.1
  - isa-l=2.32.1
  - mimalloc=3.4.1
  - libnghttp2=1.68.1
  - re2=2025.11.05
  - libprotobuf=7.35.1
  - libabseil=20260526.0
  - yaml-cpp=0.8.0
  - fmt=12.1.0
  - spdlog=1.17.0
  - cli11=2.7.2
  - cyrus-sasl=2.1.28
  - openssl=3.6.5
  - zlib=1.3.2
  - lz4-c=1.10.0
  - zstd=1.5.7
  # Only the tests link these.
  - gtest=1.17.0
  - gmock=1.17.0
  - libgrpc=1.83.1
