# Programs that the end-to-end tests start. They are built where the tests of every release look for them.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/client/lib)
add_executable(hold hold.c)
set_target_properties(hold PROPERTIES C_STANDARD 11) # it stands for a user's program
target_link_libraries(hold PRIVATE baton_lib)
add_executable(contend contend.cpp)
target_link_libraries(contend PRIVATE baton_lib)

# Started through the loader, this baton looks up names as the static one does.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/client)
add_executable(baton_carried ${PROJECT_SOURCE_DIR}/client/cli/main.c)
target_link_libraries(baton_carried PRIVATE baton_command baton_agent baton_notify baton_names)
