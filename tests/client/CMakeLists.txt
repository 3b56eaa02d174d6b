foreach(part lib job time firing spec output command agent notify)
    add_subdirectory(${part})
endforeach()

# For tests/e2e/test_names.py: started through the loader, this baton looks up names as the static one does.
add_executable(baton_carried ${PROJECT_SOURCE_DIR}/client/cli/main.c)
target_link_libraries(baton_carried PRIVATE baton_command baton_agent baton_notify baton_names)
