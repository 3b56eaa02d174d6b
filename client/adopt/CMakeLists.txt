# `baton adopt`: moves crontab lines from cron to an agent, and back.
add_library(baton_adopt STATIC access.c command.c daemon.c handover.c moved.c plan.c receipt.c rules.c source.c syntax.c unit.c)
target_link_libraries(baton_adopt PUBLIC baton_common baton_crontab)
