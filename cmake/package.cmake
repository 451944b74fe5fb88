# `make install` installs the binary; `make deb` also what a Debian system runs it by: units, their user, configuration.
install(TARGETS gantry RUNTIME DESTINATION bin COMPONENT program)

# Debian's libstdc++ is older than the compiler's, so the package has its own, where the portable release has it too.
set_target_properties(gantry PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/gantry" INSTALL_RPATH_USE_LINK_PATH ON
                                        BUILD_WITH_INSTALL_RPATH ON)
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE runtime
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set(stripped_runtime ${PROJECT_BINARY_DIR}/generated/libstdc++.so.6)
install(CODE "execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-unneeded -o \"${stripped_runtime}\" \"${runtime}\"
                              COMMAND_ERROR_IS_FATAL ANY)"
        COMPONENT system EXCLUDE_FROM_ALL)
install(FILES ${stripped_runtime} DESTINATION lib/gantry COMPONENT system EXCLUDE_FROM_ALL)

set(deploy ${PROJECT_SOURCE_DIR}/deploy)

# Installs what `gantry ARGN` prints as share/DIRECTORY/NAME.
function(gantry_install_output directory name)
  set(file ${PROJECT_BINARY_DIR}/generated/${name})
  install(CODE "execute_process(COMMAND \"$<TARGET_FILE:gantry>\" ${ARGN} OUTPUT_FILE \"${file}\" COMMAND_ERROR_IS_FATAL ANY)"
          COMPONENT program)
  install(FILES ${file} DESTINATION share/${directory} COMPONENT program)
endfunction()
gantry_install_output(bash-completion/completions gantry "completion bash")
gantry_install_output(fish/vendor_completions.d gantry.fish "completion fish")
gantry_install_output(man/man1 gantry.1 man)
install(FILES ${deploy}/completion.zsh RENAME _gantry DESTINATION share/zsh/site-functions COMPONENT program)
install(FILES LICENSE DESTINATION share/doc/gantry COMPONENT program)
install(FILES ${GANTRY_RDKAFKA_SOURCE}/LICENSES.txt DESTINATION share/doc/gantry/licenses/librdkafka COMPONENT program)
# Debian looks for these two in places of its own.
install(FILES ${deploy}/completion.zsh RENAME _gantry DESTINATION share/zsh/vendor-completions COMPONENT system EXCLUDE_FROM_ALL)
install(FILES LICENSE RENAME copyright DESTINATION share/doc/gantry COMPONENT system EXCLUDE_FROM_ALL)
install(FILES ${deploy}/systemd/gantry-broker.service ${deploy}/systemd/gantry-scaler.service
              ${deploy}/systemd/gantry-controller.service ${deploy}/systemd/gantry-proxy.service
              ${deploy}/systemd/gantry-xds.service
        DESTINATION lib/systemd/system COMPONENT system EXCLUDE_FROM_ALL)
install(FILES ${deploy}/systemd/gantry.conf DESTINATION lib/sysusers.d COMPONENT system EXCLUDE_FROM_ALL)
install(FILES ${deploy}/systemd/scaler.yaml ${deploy}/systemd/broker.env ${deploy}/systemd/controller.yaml
              ${deploy}/systemd/proxy.yaml ${deploy}/systemd/xds.yaml
        DESTINATION /etc/gantry COMPONENT system EXCLUDE_FROM_ALL)
install(DIRECTORY docs DESTINATION share/doc/gantry COMPONENT system EXCLUDE_FROM_ALL)
install(FILES README.md CHANGELOG.md DESTINATION share/doc/gantry COMPONENT system EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME gantry)
string(REPLACE "-" "~" CPACK_PACKAGE_VERSION ${GANTRY_VERSION})  # Debian sorts 0.3.0~dev before 0.3.0.
set(CPACK_PACKAGE_CONTACT "Gantry developers <gantry@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "keeps Apache RocketMQ consumers elastic")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
    "Scales consumers of Apache RocketMQ with their lag: an external scaler for\n KEDA, an autoscaler for one machine, a controller of\n broker replica sets, a proxy for clients, and a broker for development and the edge.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES OFF)  # The stack of a crash needs the symbols.
set(CPACK_COMPONENTS_ALL program system)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "ca-certificates, tzdata, systemd | systemd-standalone-sysusers")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    ${deploy}/debian/conffiles ${deploy}/debian/postinst ${deploy}/debian/prerm ${deploy}/debian/postrm)
include(CPack)
