# Files that the binary contains. gantry_embed creates LIBRARY, which defines `std::string_view FUNCTION()`.
function(gantry_embed library function header path)
  set(file ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../${path})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  set(source ${PROJECT_BINARY_DIR}/generated/${library}.cc)
  file(CONFIGURE OUTPUT ${source} @ONLY CONTENT
       "#include \"@header@\"\n\nstd::string_view @function@() { return R\"embedded(@text@)embedded\"; }\n")
  add_library(${library} STATIC ${source})
  target_link_libraries(${library} PUBLIC gantry_flags)
endfunction()

gantry_embed(gantry_example gantry::up::example_yaml up/example.h examples/orders.yaml)
gantry_embed(gantry_annotations gantry::injection::annotations_yaml injection/settings.h
             deploy/helm/gantry-sidecar/annotations.yaml)
gantry_embed(gantry_broker_conf gantry::controller::recommended_broker_conf
             controller/elections/recommended_broker.h deploy/rocketmq/broker.conf)
