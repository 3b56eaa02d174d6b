add_executable(libbaton_driver drivers/libbaton.c)
set_target_properties(libbaton_driver PROPERTIES C_STANDARD 11) # it stands for a user's program
target_link_libraries(libbaton_driver PRIVATE baton_lib)
