# Reads cron's files and the adopted ones, and pairs their lines. The agent reports differences; cli/adopt moves the lines.
add_library(baton_adopt STATIC access.c daemon.c moved.c receipt.c rules.c source.c syntax.c)
target_link_libraries(baton_adopt PUBLIC baton_common baton_crontab)
