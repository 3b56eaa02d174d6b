# An object library, so that tests/rules can link the program again with another feature version.
add_library(batond_program OBJECT
    certificate_check_tls.c
    daemon.c
    join_curl.c
    main.c
    pem_files.c
    reload.c
    startup.c)
# --join verifies servers as the client does.
target_sources(batond_program PRIVATE ${PROJECT_SOURCE_DIR}/client/lib/trust.c)
target_include_directories(batond_program PRIVATE ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(batond_program PUBLIC baton_tools baton_service baton_config baton_http baton_replica baton_peer baton_storage
                                            baton_codec baton_api baton_core baton_base PkgConfig::CURL PkgConfig::GNUTLS)
target_compile_definitions(batond_program PRIVATE BATON_LIBRAFT_VERSION="${LIBRAFT_VERSION}")

add_executable(batond)
target_link_libraries(batond PRIVATE batond_program baton_names)
set_target_properties(batond PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
install(TARGETS batond RUNTIME DESTINATION sbin COMPONENT batond)
