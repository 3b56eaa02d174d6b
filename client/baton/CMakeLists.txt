add_executable(baton main.c)
target_link_libraries(baton PRIVATE baton_command baton_agent)
# BUILD/client/command/baton is a documented path that users' scripts rely on.
set_target_properties(baton PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/client/command)
install(TARGETS baton RUNTIME DESTINATION bin COMPONENT baton)
