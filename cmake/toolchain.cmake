# Compiler flags, sanitizers, the compiler cache and the packages that everything shares.
# The newest cross compiler that tools/check-arm64 can install is GCC 15.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "GCC 16 or newer is needed, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. Put a "
                      "newer g++ on the PATH, and delete ${PROJECT_BINARY_DIR}.")
endif()
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(yaml-cpp REQUIRED)
find_package(RocksDB REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(RE2 REQUIRED re2)  # by its libraries: its -pthread does not fit the precompiled header
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
find_package(absl CONFIG REQUIRED)
find_package(mimalloc REQUIRED)
if(NOT TARGET yaml-cpp::yaml-cpp)  # its name since 0.8
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # the sloppiness is what lets ccache serve objects that use a precompiled header; paths relative to the checkout let
  # a second clone use what a first one compiled
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
      CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
endif()

add_library(gantry_flags INTERFACE)
target_compile_options(gantry_flags INTERFACE -Wall -Wextra -Wpedantic -Werror=return-type -Wno-missing-field-initializers
                       -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # false positives of g++ around coroutines and std::optional, and about types of a unity batch, which it takes for a
  # header: their parts are from one file; -fpch-preprocess is what ccache needs
  target_compile_options(gantry_flags INTERFACE -Wno-maybe-uninitialized -Wno-mismatched-new-delete -Wno-subobject-linkage
                         -fpch-preprocess)
  # Debian's Abseil includes <ciso646>, which has a #warning.
  target_compile_options(gantry_flags INTERFACE -Wno-cpp)
  # a twentieth to a tenth of the time went into collecting garbage of a compiler that ends soon anyway
  target_compile_options(gantry_flags INTERFACE --param=ggc-min-heapsize=2097152)  # KiB
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # Keeps char signed and arithmetic unfused, as on x86-64, so that parsers and scaling decisions give the same results.
  target_compile_options(gantry_flags INTERFACE -fsigned-char -ffp-contract=off -Wno-psabi)
endif()
# Hardening. Fortified calls need optimization, and would hide the calls from the sanitizers.
# optimization.cmake exempts some targets from the stack protector. They define its macro, or g++ would reject the
# precompiled header.
set(exempt "$<BOOL:$<TARGET_PROPERTY:GANTRY_WITHOUT_STACK_PROTECTOR>>")
target_compile_options(gantry_flags INTERFACE "$<IF:${exempt},-fno-stack-protector,-fstack-protector-strong>"
                                              "$<${exempt}:-D__SSP_STRONG__=3>" -fstack-clash-protection)
target_compile_definitions(gantry_flags INTERFACE _GLIBCXX_ASSERTIONS)
target_link_options(gantry_flags INTERFACE -Wl,-z,relro,-z,now)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT GANTRY_SANITIZE)
  target_compile_options(gantry_flags INTERFACE "SHELL:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2")
endif()
find_program(GANTRY_MOLD mold)
if(GANTRY_MOLD)
  target_link_options(gantry_flags INTERFACE -fuse-ld=mold)
endif()
target_compile_definitions(gantry_flags INTERFACE SPDLOG_FMT_EXTERNAL SPDLOG_COMPILED_LIB BOOST_ASIO_NO_DEPRECATED
                           BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(gantry_flags INTERFACE fmt::fmt Threads::Threads)
if(GANTRY_SANITIZE)
  # Every finding ends the process. That also lets g++ drop repeated checks, which halves the size of the optimized code.
  target_compile_options(gantry_flags INTERFACE -fsanitize=${GANTRY_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(gantry_flags INTERFACE -fsanitize=${GANTRY_SANITIZE})
endif()
if(GANTRY_COVERAGE)
  # an archive, so that it is linked once into every program; -u takes it also where only a later archive needs it
  add_library(gantry_coverage_exit STATIC cmake/coverage_exit.cc)
  # Counters in the libraries' templates would slow down every process, most of all when it writes them at its exit.
  target_compile_options(gantry_flags INTERFACE --coverage -fprofile-update=atomic -fprofile-filter-files=/src/)
  target_link_options(gantry_flags INTERFACE --coverage -Wl,--wrap=_exit,-u,__wrap__exit)
  target_link_libraries(gantry_flags INTERFACE gantry_coverage_exit)
endif()

add_library(gantry_asio STATIC cmake/asio.cc)
target_link_libraries(gantry_asio PUBLIC gantry_flags Boost::headers OpenSSL::SSL)
