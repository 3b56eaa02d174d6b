add_library(baton_spec STATIC command_line.c environment_file.c environment_variables.c keys.c reader.c spec.c)
target_link_libraries(baton_spec PUBLIC baton_common baton_job)
