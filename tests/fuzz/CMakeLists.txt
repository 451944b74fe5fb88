# The fuzz targets, a project of its own because libFuzzer needs clang while everything else is built by g++:
#   cmake -S tests/fuzz -B build/fuzz -G Ninja -DCMAKE_CXX_COMPILER=clang++-19
# Only PURE sources are compiled, and of other folders those that are pure as well: framing, the format of the Raft log, what the proxy reads. Every NAME.cc here is a program fuzz_NAME.
cmake_minimum_required(VERSION 3.25)
project(gantry_fuzz LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(GANTRY_ROOT ${CMAKE_CURRENT_SOURCE_DIR}/../..)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "fuzz targets need clang: -DCMAKE_CXX_COMPILER=clang++-19")
endif()

find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)

# clang says 201907 for concepts, and libstdc++ 12 hides std::expected below 202002 although clang 19 has all it needs
add_compile_options(-D__cpp_concepts=202002L -Wno-builtin-macro-redefined -g -O1 -fno-omit-frame-pointer -Wall -Wextra
                    -fsanitize=address,undefined -fno-sanitize-recover=undefined)
add_link_options(-fsanitize=address,undefined)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/base/*.cc ${GANTRY_ROOT}/src/wire/*.cc
     ${GANTRY_ROOT}/src/yaml/*.cc ${GANTRY_ROOT}/src/route_config/envoy_*.cc ${GANTRY_ROOT}/src/net/proxy_protocol.cc
     ${GANTRY_ROOT}/src/kube/*.cc ${GANTRY_ROOT}/src/replication/*.cc ${GANTRY_ROOT}/src/rpc/framing.cc
     ${GANTRY_ROOT}/src/raft/log_format.cc ${GANTRY_ROOT}/src/raft/log_replay.cc ${GANTRY_ROOT}/src/routing/*.cc
     ${GANTRY_ROOT}/src/net/endpoint.cc ${GANTRY_ROOT}/src/proxy/protocol/named_broker.cc ${GANTRY_ROOT}/src/proxy/protocol/request_table.cc
     ${GANTRY_ROOT}/src/proxy/router/cluster_answers.cc ${GANTRY_ROOT}/src/route_config/mesh_file.cc
     ${GANTRY_ROOT}/src/proxy/protocol/store_hosts.cc ${GANTRY_ROOT}/src/proxy/router/strict_order.cc
     ${GANTRY_ROOT}/src/source_rocketmq/rocketmq_trigger.cc ${GANTRY_ROOT}/src/prometheus/text_reader.cc)
file(GLOB sql92_sources CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/sql92/*.cc)
add_library(gantry_pure STATIC ${sources} ${sql92_sources})
target_sources(gantry_pure PRIVATE ${GANTRY_ROOT}/src/pull_via_pop/popped_batch.cc ${GANTRY_ROOT}/src/pull_via_pop/users.cc
               ${GANTRY_ROOT}/src/queueing/topic_names.cc)
target_include_directories(gantry_pure PUBLIC ${GANTRY_ROOT}/src)
target_compile_options(gantry_pure PRIVATE -fsanitize=fuzzer-no-link)
target_link_libraries(gantry_pure PUBLIC fmt::fmt OpenSSL::Crypto ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::ZSTD PkgConfig::ISAL Boost::json yaml-cpp
                      PkgConfig::RE2 OpenSSL::SSL)

find_package(absl CONFIG REQUIRED)
file(GLOB timeseries CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/timeseries/*.cc)
target_sources(gantry_pure PRIVATE ${timeseries})
target_link_libraries(gantry_pure PUBLIC absl::time)

file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
foreach(source ${targets})
  get_filename_component(name ${source} NAME_WE)
  add_executable(fuzz_${name} ${source})
  target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(fuzz_${name} PRIVATE gantry_pure)
endforeach()

# These two targets need more than the pure library.
find_package(Protobuf REQUIRED)
protobuf_generate_cpp(xds_messages xds_headers ${GANTRY_ROOT}/proto/xds_resources.proto)
file(GLOB xds_sources CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/xds/*.cc)
target_sources(fuzz_xds_resources PRIVATE ${xds_sources} ${xds_messages})
target_include_directories(fuzz_xds_resources SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(fuzz_xds_resources PRIVATE protobuf::libprotobuf)

find_package(spdlog REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
foreach(source rpc/call rpc/connection rpc/metadata rpc/status http/stream net/alarm net/spawn)
  target_sources(fuzz_grpc_connection PRIVATE ${GANTRY_ROOT}/src/${source}.cc)
endforeach()
target_link_libraries(fuzz_grpc_connection PRIVATE PkgConfig::NGHTTP2 spdlog::spdlog)
set_target_properties(fuzz_grpc_connection fuzz_xds_resources PROPERTIES UNITY_BUILD ON)

protobuf_generate_cpp(ads_messages ads_headers ${GANTRY_ROOT}/proto/xds_discovery.proto)
file(GLOB xds_client_sources CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/xds_client/*.cc)
target_sources(fuzz_xds_client PRIVATE ${xds_sources} ${xds_client_sources} ${xds_messages} ${ads_messages})
target_include_directories(fuzz_xds_client SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(fuzz_xds_client PRIVATE protobuf::libprotobuf)
