# Library gantry_rdkafka: one version of librdkafka for every build, so that the tests run on the one that is shipped.
# Cargo downloads the source and checks it against librdkafka/Cargo.lock. Its own CMake project then builds it.
enable_language(C)
pkg_check_modules(SASL REQUIRED libsasl2)  # Without it, librdkafka would silently leave out Kerberos.

# Sets GANTRY_RDKAFKA_SOURCE. The function keeps the other variables from Gantry's own targets.
function(gantry_add_librdkafka)
  set(pin ${CMAKE_CURRENT_LIST_DIR}/librdkafka)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${pin}/Cargo.lock)
  execute_process(COMMAND ${GANTRY_CARGO} metadata --quiet --locked --format-version=1 --manifest-path ${pin}/Cargo.toml
                  OUTPUT_VARIABLE packages COMMAND_ERROR_IS_FATAL ANY)
  if(NOT packages MATCHES "\"manifest_path\":\"([^\"]*/rdkafka-sys[^/\"]*)/Cargo.toml\"")
    message(FATAL_ERROR "cargo metadata does not list rdkafka-sys; check ${pin}/Cargo.toml")
  endif()
  set(GANTRY_RDKAFKA_SOURCE ${CMAKE_MATCH_1}/librdkafka)

  set(CMAKE_POLICY_VERSION_MINIMUM 3.10)  # CMake warns of the older version that it asks for.
  set(CMAKE_POLICY_DEFAULT_CMP0077 NEW)  # These variables override its options.
  foreach(option RDKAFKA_BUILD_STATIC WITH_SSL WITH_SASL WITH_ZLIB WITH_ZSTD)
    set(${option} ON)
  endforeach()
  foreach(option RDKAFKA_BUILD_EXAMPLES RDKAFKA_BUILD_TESTS WITH_CURL WITH_PLUGINS)
    set(${option} OFF)
  endforeach()
  set(CMAKE_UNITY_BUILD OFF)
  set(CMAKE_EXPORT_COMPILE_COMMANDS OFF)
  # All presets use the same flags, so that ccache compiles it once.
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
  string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
  set(CMAKE_C_FLAGS_${build_type} "-O1 -w -fvisibility=hidden -fno-omit-frame-pointer -fstack-protector-strong")
  string(APPEND CMAKE_C_FLAGS_${build_type} " -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2")
  add_subdirectory(${GANTRY_RDKAFKA_SOURCE} librdkafka EXCLUDE_FROM_ALL)
  set(GANTRY_RDKAFKA_SOURCE ${GANTRY_RDKAFKA_SOURCE} PARENT_SCOPE)
endfunction()

# A client without a group.id dereferences null when OffsetFetch gets NOT_COORDINATOR. A group.id would cost each client
# a thread and a connection, so this compiles a copy of one file that has the missing check.
function(gantry_patch_librdkafka)
  set(call "rd_kafka_cgrp_op(rkb->rkb_rk->rk_cgrp,")
  set(copy ${PROJECT_BINARY_DIR}/librdkafka/patched/rdkafka_request.c)
  file(READ ${GANTRY_RDKAFKA_SOURCE}/src/rdkafka_request.c original)
  string(REPLACE "${call}" "if (rkb->rkb_rk->rk_cgrp) ${call}" patched "${original}")
  if(patched STREQUAL original)
    message(FATAL_ERROR "rd_kafka_handle_OffsetFetch has changed; update or remove gantry_patch_librdkafka")
  endif()
  file(WRITE ${copy}.new "${patched}")
  configure_file(${copy}.new ${copy} COPYONLY)  # It keeps the time of an unchanged file.
  get_target_property(sources rdkafka SOURCES)
  list(REMOVE_ITEM sources rdkafka_request.c)
  set_property(TARGET rdkafka PROPERTY SOURCES ${sources} ${copy})
endfunction()

gantry_add_librdkafka()
gantry_patch_librdkafka()
# After an update, check this file against rd_kafka_topic_destroy_final and rd_kafka_topic_partitions_remove.
target_sources(rdkafka PRIVATE ${CMAKE_CURRENT_LIST_DIR}/librdkafka/release_topic.c)

# See src/monitoring/kafka/client/shared_heap.h. After an update, check that it frees no memory from other functions.
foreach(function malloc calloc realloc free strdup strndup)
  target_compile_definitions(rdkafka PRIVATE ${function}=gantry_shared_${function})
endforeach()

# Its own include directory also has all its private headers.
configure_file(${GANTRY_RDKAFKA_SOURCE}/src/rdkafka.h librdkafka/include/librdkafka/rdkafka.h COPYONLY)
add_library(gantry_rdkafka INTERFACE)
target_include_directories(gantry_rdkafka SYSTEM INTERFACE ${PROJECT_BINARY_DIR}/librdkafka/include)
target_link_libraries(gantry_rdkafka INTERFACE $<LINK_ONLY:rdkafka>)
target_link_directories(gantry_rdkafka INTERFACE ${SASL_LIBRARY_DIRS})
