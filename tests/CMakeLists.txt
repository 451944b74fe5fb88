# tests/unit/X is program unit_X, tests/sim/X sim_X; tests/integration/NAME_test.cc is integration_NAME. All run under ctest.
find_package(GTest REQUIRED)
include(GoogleTest)
gantry_proto_clients()

# Half of the time that tests took to compile went into the same headers, and some of it into speed that no test needs.
set(GANTRY_TEST_OPTIONS)
if(NOT GANTRY_SANITIZE AND NOT GANTRY_COVERAGE AND CMAKE_BUILD_TYPE STREQUAL "Release")
  set(GANTRY_TEST_OPTIONS -Og -g0)  # -O1 takes half as much again, -O0 makes the simulations slow
endif()
file(WRITE ${PROJECT_BINARY_DIR}/gantry_pch_tests.cc "// carries the precompiled header\n")
add_library(gantry_pch_tests OBJECT ${PROJECT_BINARY_DIR}/gantry_pch_tests.cc)
target_link_libraries(gantry_pch_tests PUBLIC gantry_flags spdlog::spdlog Boost::json GTest::gmock)
target_compile_options(gantry_pch_tests PRIVATE ${GANTRY_TEST_OPTIONS})
target_precompile_headers(gantry_pch_tests PRIVATE ${GANTRY_PCH_EDGE} <gmock/gmock.h> <gtest/gtest.h>)
add_library(gantry_test_paths STATIC paths.cc)
target_compile_definitions(gantry_test_paths PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                           GANTRY_BINARY="$<TARGET_FILE:gantry>")
function(gantry_test_pch target)
  target_link_libraries(${target} PRIVATE gantry_test_paths gantry_asio)
  target_link_libraries(${target} PRIVATE spdlog::spdlog Boost::json)  # or what they define does not fit the header
  target_compile_options(${target} PRIVATE ${GANTRY_TEST_OPTIONS})
  target_precompile_headers(${target} REUSE_FROM gantry_pch_tests)
endfunction()

# `make test` runs each unit test once: those of folders that read what others send, and that others build on, under the
# address sanitizer (label "unit-input"), the rest with the release build, as integration tests and simulations.
set(GANTRY_INPUT_FOLDERS base controller http kafka kube kube_api metrics_api net proxy queueing raft remoting replication
                         rocketmq routing rpc scaler scrape source_cron source_kafka source_prometheus source_rocketmq
                         pull_via_pop sql92 route_config timeseries triggers wire xds xds_client xds_server)
foreach(target input_tests other_unit_tests integration_tests)
  add_custom_target(${target})
endforeach()
set(GANTRY_UNIT_SECONDS_MAX 60)
if(GANTRY_SANITIZE)
  set(GANTRY_UNIT_SECONDS_MAX 600)  # not optimised either
endif()

get_property(layers GLOBAL PROPERTY GANTRY_LAYERS)
foreach(folder ${layers})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder}/*.cc)
  if(NOT sources)
    continue()
  endif()
  get_property(kind GLOBAL PROPERTY GANTRY_KIND_${folder})
  add_executable(unit_${folder} ${sources})
  gantry_separate_edited(${sources})
  if(folder STREQUAL "scaling")  # its tests repeat small names on purpose, so they are not batched
    set_target_properties(unit_${folder} PROPERTIES UNITY_BUILD OFF)
  endif()
  target_link_libraries(unit_${folder} PRIVATE gantry_${folder} GTest::gmock GTest::gtest_main)
  if(folder MATCHES "^(scaler|metrics_api)$")  # their tests need a real trigger source
    target_link_libraries(unit_${folder} PRIVATE gantry_source_rocketmq)
  endif()
  gantry_test_pch(unit_${folder})
  target_include_directories(unit_${folder} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  set(labels unit)
  if(folder IN_LIST GANTRY_INPUT_FOLDERS)
    set(labels unit-input)  # which `ctest -L unit` finds, too
    add_dependencies(input_tests unit_${folder})
  else()
    add_dependencies(other_unit_tests unit_${folder})
  endif()
  gtest_discover_tests(unit_${folder} TEST_PREFIX unit. DISCOVERY_MODE PRE_TEST PROPERTIES LABELS ${labels}
                       TIMEOUT ${GANTRY_UNIT_SECONDS_MAX})
endforeach()

file(GLOB integration CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/integration/*_test.cc)
foreach(source ${integration})
  get_filename_component(name ${source} NAME_WE)
  string(REGEX REPLACE "_test$" "" name ${name})
  add_executable(integration_${name} ${source})
  target_link_libraries(integration_${name} PRIVATE gantry_cli GTest::gmock GTest::gtest_main)
  gantry_test_pch(integration_${name})
  target_include_directories(integration_${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  if(name STREQUAL "scaler")  # calls it with gRPC's own client
    target_link_libraries(integration_${name} PRIVATE gantry_proto_client)
  endif()
  add_dependencies(integration_${name} gantry)
  gtest_discover_tests(integration_${name} TEST_PREFIX integration. DISCOVERY_MODE PRE_TEST PROPERTIES LABELS integration TIMEOUT 120)
  add_dependencies(integration_tests integration_${name})
endforeach()

# simulations of a folder of src/ in one deterministic thread; SEEDS= makes them longer
foreach(folder ${layers})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/${folder}/*.cc)
  if(sources)
    add_executable(sim_${folder} ${sources})
    target_link_libraries(sim_${folder} PRIVATE gantry_${folder} GTest::gmock GTest::gtest_main)
    gantry_test_pch(sim_${folder})
    target_include_directories(sim_${folder} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    gtest_discover_tests(sim_${folder} TEST_PREFIX sim. DISCOVERY_MODE PRE_TEST PROPERTIES LABELS sim TIMEOUT 300)
    add_dependencies(other_unit_tests sim_${folder})
  endif()
endforeach()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # false positives of g++ 12 at -O1, about strings that are moved
  target_compile_options(unit_replication PRIVATE -Wno-array-bounds -Wno-stringop-overflow)
  target_compile_options(unit_remoting PRIVATE -Wno-array-bounds -Wno-stringop-overflow)
endif()

# What `gantry bench broker` is for brokers, for scalers: a program of its own, so that the binary needs no gRPC client.
add_executable(scaler_bench ${PROJECT_SOURCE_DIR}/bench/scaler_bench.cc)
target_link_libraries(scaler_bench PRIVATE gantry_bench gantry_proto_client)

# The replicated log alone, in memory but for its disks.
add_executable(raft_bench ${PROJECT_SOURCE_DIR}/bench/raft_bench.cc)
target_link_libraries(raft_bench PRIVATE gantry_raft)
