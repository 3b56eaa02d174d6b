# The framing of a backup file, for `baton backup` and the server.
pkg_check_modules(BACKUP_XXHASH REQUIRED IMPORTED_TARGET libxxhash>=0.8)
add_library(baton_backup STATIC framing.c)
target_include_directories(baton_backup PUBLIC ${PROJECT_SOURCE_DIR}/client PRIVATE ${BACKUP_XXHASH_INCLUDE_DIRS})
if(BATON_STATIC) # the link map decides which notices the program gets
    target_link_libraries(baton_backup PRIVATE PkgConfig::BACKUP_XXHASH)
else() # one more shared library would slow each start
    target_compile_definitions(baton_backup PRIVATE XXH_INLINE_ALL)
endif()
