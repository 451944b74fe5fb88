# The fuzz targets, a project of its own because libFuzzer needs clang while everything else is built by g++:
#   cmake -S tests/fuzz -B build/fuzz -G Ninja -DCMAKE_CXX_COMPILER=clang++-22
# Every NAME.cc here is a program fuzz_NAME.
cmake_minimum_required(VERSION 3.25)
project(gantry_fuzz LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(GANTRY_ROOT ${CMAKE_CURRENT_SOURCE_DIR}/../..)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "fuzz targets need clang: -DCMAKE_CXX_COMPILER=clang++-22")
endif()

find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(absl CONFIG REQUIRED)
find_package(Protobuf REQUIRED)
find_package(spdlog REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)

set(FUZZ_OPTIMIZE -O1 CACHE STRING "-O0 builds faster and fuzzes more slowly")
add_compile_options(-g1 ${FUZZ_OPTIMIZE} -fno-omit-frame-pointer -Wall -Wextra
                    -fsanitize=address,undefined -fno-sanitize-recover=undefined)
add_link_options(-fsanitize=address,undefined)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

# The code under test, as patterns below src/GROUP/. Each folder is compiled as one unit, as in the main build.
set(patterns base/* kube/* replication/* routing/* sql92/* timeseries/* wire/* xds/* xds_client/* yaml/*
    http/stream
    injection/*
    backlog/filter
    kafka/config/jaas_config kafka/security/kerberos kafka/security/memory_file
    messaging/*
    net/alarm net/endpoint net/handshake_queue net/proxy_protocol net/scope net/spawn
    prometheus/text_reader prometheus/text_writer
    proxy/protocol/named_broker proxy/protocol/request_table proxy/protocol/store_hosts
    proxy/router/cluster_answers proxy/router/strict_order
    pull_via_pop/popped_batch pull_via_pop/returned_retries pull_via_pop/users
    queueing/*
    raft/log_format raft/log_replay
    rocketmq/client_endpoint
    route_config/envoy_* route_config/mesh_file
    rpc/call rpc/call_counts rpc/connection rpc/framing rpc/large_messages rpc/metadata rpc/status
    source_rocketmq/rocketmq_trigger triggers/option_reader)
protobuf_generate_cpp(messages headers ${GANTRY_ROOT}/proto/xds_resources.proto ${GANTRY_ROOT}/proto/xds_discovery.proto)
protobuf_generate_cpp(v2_messages v2_headers ${GANTRY_ROOT}/proto/messaging/rocketmq_v2.proto)
add_library(gantry_fuzzed STATIC ${messages} ${headers} ${v2_messages} ${v2_headers})
set_target_properties(gantry_fuzzed PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
foreach(pattern ${patterns})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${GANTRY_ROOT}/src/*.cc)
  string(REPLACE "*" ".*" expression "/src/[a-z_]+/${pattern}[.]cc$")
  list(FILTER sources INCLUDE REGEX "${expression}")
  if(NOT sources)
    message(FATAL_ERROR "no source file matches ${pattern}")
  endif()
  string(REGEX MATCH "^[^/]+" folder ${pattern})
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${folder})
  target_sources(gantry_fuzzed PRIVATE ${sources})
endforeach()
file(GLOB groups ${GANTRY_ROOT}/src/*)
target_include_directories(gantry_fuzzed PUBLIC ${groups})
target_include_directories(gantry_fuzzed SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
add_library(gantry_flags INTERFACE)
target_include_directories(gantry_flags INTERFACE ${groups})
include(${GANTRY_ROOT}/cmake/embedded_files.cmake)
target_link_libraries(gantry_fuzzed PUBLIC gantry_annotations)
target_compile_options(gantry_fuzzed PRIVATE -fsanitize=fuzzer-no-link)
target_link_libraries(gantry_fuzzed PUBLIC fmt::fmt OpenSSL::SSL ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::ZSTD PkgConfig::ISAL
                      Boost::json yaml-cpp PkgConfig::RE2 absl::time absl::strings protobuf::libprotobuf PkgConfig::NGHTTP2 spdlog::spdlog)

file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
foreach(source ${targets})
  get_filename_component(name ${source} NAME_WE)
  add_executable(fuzz_${name} ${source})
  target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(fuzz_${name} PRIVATE gantry_fuzzed)
endforeach()
