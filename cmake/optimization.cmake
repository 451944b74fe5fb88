# How much each source file is optimized in a release build. Optimizing is about half of the compile time, so only code
# that runs for every message gets all of it.
#
#   hot   -O2  request paths of the broker, the proxy and the controller
#   warm  -O1  clients and pollers, which mostly wait for the network (the default)
#   cold  -Og  command line, configuration, start-up and admin pages
#
# The patterns match paths below src/GROUP/. A cold pattern overrides a hot one.
set(GANTRY_HOT_SOURCES
    "(base|wire|authorization|messaging|pull_via_pop|queueing|replication|routing)/"
    "(net|remoting|rpc|messaging_server|store|raft|broker|proxy|controller)/"
    "http/stream")
set(GANTRY_COLD_SOURCES
    "(cli|doctor|init|yaml|settings|route_config|kube|kube_api|autoscaler|workload|up)/"
    "(policy_file|metrics_api|source_cron|source_prometheus|injection|capture)/"
    "broker/handlers/(get_|put_|delete_|set_|clean_|clone_|reset_|query_topic|query_message)"
    "broker/handlers/query_(subscription|consume_)"
    "proxy/(admin/admin_|admin/group_switch|admin/page_json|admin/stats|command|config/)"
    "proxy/(admin/xds_view|startup_checks|discovery/xds_connection|discovery/xds_responses)"
    "controller/(command|participation|preflight|admin/|membership/|storage/|forwarding/directory|status/member_)"
    "controller/config/(certificates|config_file|java_|listen_address|live_settings|peer_list|properties)"
    "controller/(status/set_json|elections/alerts|maintenance/|metadata/|handlers/change_master|handlers/claim_drain)"
    "controller/elections/(broker_|drain_claims|durability_|handovers|planned_switches|replica_survey|stall_)"
    "controller/elections/(queue_survey|startup_grace)"
    "controller/handlers/(bootstrap|change_members|get_config|import_sets|list_|node_|take_snapshot|update_config)")
# Their small functions run for every header field, where the stack protector would add about 2 % to a proxied send.
set(GANTRY_WITHOUT_STACK_PROTECTOR gantry_wire_hot gantry_remoting_hot)
set(GANTRY_OPTIONS_hot)
set(GANTRY_OPTIONS_warm -O1)
set(GANTRY_OPTIONS_cold -Og)
# On x86-64, -O2 implies these flags, and a precompiled header is rejected unless all tiers agree on them.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-munroll-only-small-loops GANTRY_HAS_SMALL_UNROLL)
if(GANTRY_HAS_SMALL_UNROLL)
  list(APPEND GANTRY_OPTIONS_warm -munroll-only-small-loops -mvzeroupper)
  list(APPEND GANTRY_OPTIONS_cold -munroll-only-small-loops -mvzeroupper)
endif()

# The two passes of tools/tuning/build. Only the hot tier takes part, which halves the time of the second one.
set(GANTRY_PROFILE "" CACHE STRING "generate or use; empty for no profile-guided and link-time optimization")
set(GANTRY_PROFILE_generate -fprofile-generate)
# Code that the training does not reach keeps its usual optimization. Threads share counters without a lock.
set(GANTRY_PROFILE_use -fprofile-use -fprofile-partial-training -fprofile-correction -flto=auto)
target_link_options(gantry_flags INTERFACE ${GANTRY_PROFILE_${GANTRY_PROFILE}})
if(GANTRY_PROFILE)  # Only these can index the symbols of objects for link-time optimization.
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()

# Makes a target take part in these passes.
function(gantry_use_profile target)
  if(GANTRY_PROFILE)
    target_compile_options(${target} PRIVATE -O2 ${GANTRY_PROFILE_${GANTRY_PROFILE}})
    # ccache would rewrite the headers' paths in only the first pass, and the profile would not match the second.
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
endfunction()
gantry_use_profile(gantry_asio)

# Sets `out` to hot, warm or cold for a path below src/GROUP/.
function(gantry_tier_of path out)
  set(${out} warm PARENT_SCOPE)
  foreach(pattern ${GANTRY_HOT_SOURCES})
    if(path MATCHES "^${pattern}")
      set(${out} hot PARENT_SCOPE)
    endif()
  endforeach()
  foreach(pattern ${GANTRY_COLD_SOURCES})
    if(path MATCHES "^${pattern}")
      set(${out} cold PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# Fails if a pattern, or one of its alternatives, matches no file: a hot file would otherwise drop a tier when it moves.
function(gantry_check_tier_patterns)
  get_property(sources GLOBAL PROPERTY GANTRY_SOURCES)
  foreach(pattern ${GANTRY_HOT_SOURCES} ${GANTRY_COLD_SOURCES})
    set(alternatives ${pattern})
    if(pattern MATCHES "^([^()]*)\\(([^()]*)\\)([^()]*)$")
      string(REPLACE "|" "${CMAKE_MATCH_3};${CMAKE_MATCH_1}" alternatives
                     "${CMAKE_MATCH_1}${CMAKE_MATCH_2}${CMAKE_MATCH_3}")
    endif()
    foreach(alternative ${alternatives})
      if(NOT ";${sources}" MATCHES ";${alternative}")
        message(FATAL_ERROR "cmake/optimization.cmake: no source file matches ${alternative}")
      endif()
    endforeach()
  endforeach()
endfunction()

# Lists the optimized objects first. The linker keeps the first copy of a template that it sees, and a cold copy would
# slow down its hot callers.
function(gantry_prefer_optimized_objects program)
  foreach(tier hot warm)
    get_property(objects GLOBAL PROPERTY GANTRY_OBJECTS_${tier})
    target_sources(${program} PRIVATE ${objects})
  endforeach()
endfunction()
