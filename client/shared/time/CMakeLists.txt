# Durations, cron expressions and time zones; libc only.
add_library(baton_time STATIC calendar.c cron.c cron_days.c cron_parse.c cron_period.c datetime.c duration.c timetable.c
    tz_variable.c tzif.c week_step.c zone.c zone_cache.c zone_file.c zone_host.c zone_rule.c)
target_include_directories(baton_time PUBLIC ${PROJECT_SOURCE_DIR}/client)
