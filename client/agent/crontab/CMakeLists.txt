# The syntax of crontab files.
add_library(baton_crontab STATIC command.c crontab.c exit_code.c host_local.c obey.c schedule_id.c)
target_include_directories(baton_crontab PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_crontab PUBLIC baton_spec)
