add_executable(baton main.c)
target_link_libraries(baton PRIVATE baton_command baton_agent baton_notify baton_adopt)
target_link_options(baton PRIVATE -Wl,-z,stack-size=1048576) # for musl's threads, which get 128 KiB by default
if(BATON_STATIC)
    # Not position-independent: relocating OpenSSL's tables would double the page faults of a skipped run.
    # The map tells which libraries the program contains.
    target_link_options(baton PRIVATE -static -Wl,--gc-sections -Wl,-Map=${PROJECT_BINARY_DIR}/baton.map)
    target_link_libraries(baton PRIVATE baton_names)
endif()
# BUILD/client/command/baton is a documented path that users' scripts rely on.
set_target_properties(baton PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/client/command)
install(TARGETS baton RUNTIME DESTINATION bin COMPONENT baton)
