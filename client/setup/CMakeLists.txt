# The installer of `baton setup` and `batond setup`. Of libbaton, it uses only secret.c and trust.c.
add_library(baton_setup STATIC context.c describe.c env_file.c install.c plan.c preflight.c probe_curl.c setup.c units.c verify.c)
target_link_libraries(baton_setup PUBLIC baton_bundle baton_system baton_lib baton_time)
