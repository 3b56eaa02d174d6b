# What a job prints.
add_library(baton_output STATIC archive.c excerpt.c mail.c relay.c relay_process.c screen.c)
target_link_libraries(baton_output PUBLIC baton_common baton_job baton_lib baton_time)
