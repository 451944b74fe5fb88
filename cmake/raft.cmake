# The consensus core, src/failover/raft/core: a Rust library, built by cargo below the build tree: library gantry_raft_core.
# Its packages are those of the committed Cargo.lock; cargo
# takes them from its own cache and asks the network only for those that are not there. It is the same release library for
# every preset (sanitizers and coverage look at our C++), so the presets share the folder where cargo builds it.
set(GANTRY_RAFT_CORE_DIR ${PROJECT_BINARY_DIR}/raft_core CACHE PATH "where cargo builds the consensus core")
find_program(GANTRY_CARGO cargo)
find_program(GANTRY_RUSTC rustc)
set(cargo_version 0)
if(GANTRY_CARGO AND GANTRY_RUSTC)
  execute_process(COMMAND ${GANTRY_CARGO} --version OUTPUT_VARIABLE cargo_version ERROR_QUIET)
  string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" cargo_version "0 ${cargo_version}")
endif()
if(NOT cargo_version VERSION_GREATER_EQUAL 1.96)
  message(FATAL_ERROR "Rust 1.96 or newer is needed to build the consensus core (src/failover/raft/core): run tools/setup, "
                      "or put a newer cargo and rustc on the PATH. "
                      "Found: ${GANTRY_CARGO} ${cargo_version}")
endif()

set(raft_core_source ${PROJECT_SOURCE_DIR}/src/failover/raft/core)
set(raft_core_out ${GANTRY_RAFT_CORE_DIR})
set(raft_core_library ${raft_core_out}/release/libgantry_raft_core.a)
set(raft_core_options)
if(GANTRY_RUST_TARGET)  # A toolchain file sets it to cross-compile.
  set(raft_core_library ${raft_core_out}/${GANTRY_RUST_TARGET}/release/libgantry_raft_core.a)
  set(raft_core_options --target ${GANTRY_RUST_TARGET})
endif()
if(NOT GANTRY_PROFILE)  # Link-time optimization takes much of Cargo's time, so only the tuned release has it, as for C++.
  list(APPEND raft_core_options --config profile.release.lto=false)
endif()

# A build event, because Ninja starts those in the order of their targets, and custom commands last. Cargo does nothing
# when no file changed. It looks for protoc on the PATH.
add_custom_target(gantry_raft_core_build)
add_custom_command(
  TARGET gantry_raft_core_build POST_BUILD
  COMMAND ${GANTRY_CARGO} build --quiet --release --locked --manifest-path ${raft_core_source}/Cargo.toml
          --target-dir ${raft_core_out} ${raft_core_options}
  BYPRODUCTS ${raft_core_library}
  COMMENT "cargo build (consensus core)"
  VERBATIM)

add_library(gantry_raft_core STATIC IMPORTED GLOBAL)
set_target_properties(gantry_raft_core PROPERTIES IMPORTED_LOCATION ${raft_core_library})
# No target depends on gantry_raft_core_build, which would hold back its compilers. Ninja makes the link wait for the file.
