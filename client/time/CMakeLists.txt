# Durations, cron expressions and time zones; libc only.
add_library(baton_time STATIC cron.c cron_parse.c duration.c timetable.c zone.c zone_file.c)
target_include_directories(baton_time PUBLIC ${PROJECT_SOURCE_DIR}/client)
