baton_skip_coverage()

add_library(fleet_journal STATIC journal.c)
target_include_directories(fleet_journal PUBLIC .)
add_subdirectory(judge)
