# The framing of a backup file, for `baton backup` and the server. xxHash is compiled in: one more library would slow each start.
pkg_check_modules(XXHASH_HEADER REQUIRED libxxhash>=0.8)
add_library(baton_backup STATIC framing.c)
target_include_directories(baton_backup PUBLIC ${PROJECT_SOURCE_DIR}/client PRIVATE ${XXHASH_HEADER_INCLUDE_DIRS})
