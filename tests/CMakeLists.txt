# tests/GROUP/unit/X is program unit_X, tests/GROUP/sim/X is sim_X, and tests/GROUP/integration/NAME_test.cc is
# integration_NAME. All run under ctest, labelled KIND-GROUP/NAME. The target KIND-GROUP builds them.
find_package(GTest REQUIRED)
include(GoogleTest)
gantry_proto_clients()

# Half of the time that tests took to compile went into the same headers, and some of it into speed that no test needs.
set(GANTRY_TEST_OPTIONS)
if(NOT GANTRY_SANITIZE AND NOT GANTRY_COVERAGE AND CMAKE_BUILD_TYPE STREQUAL "Release")
  set(GANTRY_TEST_OPTIONS -Og -g0)  # -O1 takes half as much again, -O0 makes the simulations slow
endif()
# Every unit instantiates the templates of its precompiled header again, so the tests of pure folders get one without Asio.
file(WRITE ${PROJECT_BINARY_DIR}/gantry_pch_tests.cc "// carries the precompiled header\n")
foreach(kind PURE EDGE)
  add_library(gantry_pch_tests_${kind} OBJECT ${PROJECT_BINARY_DIR}/gantry_pch_tests.cc)
  target_link_libraries(gantry_pch_tests_${kind} PUBLIC gantry_flags spdlog::spdlog Boost::json GTest::gmock)
  target_compile_options(gantry_pch_tests_${kind} PRIVATE ${GANTRY_TEST_OPTIONS})
  target_precompile_headers(gantry_pch_tests_${kind} PRIVATE ${GANTRY_PCH_${kind}} <boost/json.hpp> <random>
                            <gmock/gmock.h> <gtest/gtest.h>)
endforeach()
add_library(gantry_test_paths STATIC paths.cc)
target_compile_definitions(gantry_test_paths PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                           GANTRY_BINARY="$<TARGET_FILE:gantry>")
function(gantry_test_pch target name)
  get_property(kind GLOBAL PROPERTY GANTRY_KIND_OF_${name})
  if(NOT target MATCHES "^unit_")
    set(kind EDGE)
  endif()
  target_link_libraries(${target} PRIVATE gantry_test_paths gantry_asio)
  target_link_libraries(${target} PRIVATE spdlog::spdlog Boost::json)  # or what they define does not fit the header
  target_compile_options(${target} PRIVATE ${GANTRY_TEST_OPTIONS})
  target_precompile_headers(${target} REUSE_FROM gantry_pch_tests_${kind})
endfunction()

# `make test-full` runs each unit test once. Folders that read what others send run under the address sanitizer (kind
# "input"), and the rest with the release build (kind "unit").
set(GANTRY_INPUT_FOLDERS authorization backlog base controller http kafka kube kube_api metrics_api net proxy queueing raft remoting
                         messaging replication rocketmq routing rpc scaler scrape source_cron source_kafka source_prometheus
                         source_rocketmq pull_via_pop sql92 route_config timeseries triggers wire xds xds_client xds_server)
set(GANTRY_UNIT_SECONDS_MAX 60)
if(GANTRY_SANITIZE OR GANTRY_COVERAGE)
  set(GANTRY_UNIT_SECONDS_MAX 600)  # not optimised either
endif()

get_property(groups GLOBAL PROPERTY GANTRY_GROUPS)
list(TRANSFORM groups PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE test_roots)
foreach(group ${groups})
  foreach(kind unit input integration)
    add_custom_target(${kind}-${group})
  endforeach()
endforeach()

# Program PREFIX_NAME of the sources in ARGN, as part of the target `label`.
function(gantry_test_program prefix name label library timeout_s)
  set(program ${prefix}_${name})
  add_executable(${program} ${ARGN})
  gantry_separate_edited(${ARGN})
  target_link_libraries(${program} PRIVATE ${library} GTest::gmock GTest::gtest_main)
  gantry_test_pch(${program} ${name})
  target_include_directories(${program} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${test_roots})
  gtest_discover_tests(${program} TEST_PREFIX ${prefix}. DISCOVERY_MODE PRE_TEST
                       PROPERTIES LABELS ${label}/${name} TIMEOUT ${timeout_s}
                                  ENVIRONMENT GANTRY_ABORT_ON_INTERNAL_ERROR=1)
  add_dependencies(${label} ${program})
endfunction()

get_property(layers GLOBAL PROPERTY GANTRY_LAYERS)
foreach(folder ${layers})
  get_property(group GLOBAL PROPERTY GANTRY_GROUP_OF_${folder})
  set(kind unit)
  if(folder IN_LIST GANTRY_INPUT_FOLDERS)
    set(kind input)
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${group}/unit/${folder}/*.cc)
  if(sources)
    gantry_test_program(unit ${folder} ${kind}-${group} gantry_${folder} ${GANTRY_UNIT_SECONDS_MAX} ${sources})
  endif()
  # simulations of a folder in one deterministic thread; SEEDS= makes them longer
  file(GLOB sources CONFIGURE_DEPENDS ${group}/sim/${folder}/*.cc)
  if(sources)
    gantry_test_program(sim ${folder} unit-${group} gantry_${folder} 300 ${sources})
  endif()
endforeach()
foreach(name hpa policies stabilization)  # They repeat the names of other tests' constants.
  set_property(SOURCE autoscaling/unit/scaling/${name}_test.cc PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()
foreach(folder scaler metrics_api autoscaler)  # their tests need a real trigger source
  target_link_libraries(unit_${folder} PRIVATE gantry_source_rocketmq)
endforeach()

foreach(group ${groups})
  file(GLOB sources CONFIGURE_DEPENDS ${group}/integration/*_test.cc)
  foreach(source ${sources})
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_test$" "" name ${name})
    gantry_test_program(integration ${name} integration-${group} gantry_cli 120 ${source})
    add_dependencies(integration_${name} gantry)
  endforeach()
endforeach()
target_link_libraries(integration_scaler PRIVATE gantry_proto_client)  # calls it with gRPC's own client

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # false positives of g++ at -O1, about strings that are moved
  target_compile_options(unit_replication PRIVATE -Wno-array-bounds -Wno-stringop-overflow)
  target_compile_options(unit_remoting PRIVATE -Wno-array-bounds -Wno-stringop-overflow)
endif()

# What `gantry bench broker` is for brokers, for scalers: a program of its own, so that the binary needs no gRPC client.
add_executable(scaler_bench ${PROJECT_SOURCE_DIR}/bench/autoscaling/scaler_bench.cc)
target_link_libraries(scaler_bench PRIVATE gantry_bench gantry_proto_client)

# The replicated log alone, in memory but for its disks.
add_executable(raft_bench ${PROJECT_SOURCE_DIR}/bench/failover/raft_bench.cc)
target_link_libraries(raft_bench PRIVATE gantry_raft)
