# What a host does about one firing. Pure.
add_library(baton_firing STATIC firing.c refusal.c response.c standby.c step.c times.c wait_table.c)
target_link_libraries(baton_firing PUBLIC baton_lib baton_time)
