# The installer of `baton setup` and `batond setup`. Of libbaton, it uses only secret.c and trust.c.
add_library(baton_setup STATIC accounts.c context.c describe.c env_file.c install.c leave.c links.c plan.c preflight.c probe_curl.c
            programs.c restart.c setup.c tree.c units.c verify.c)
target_link_libraries(baton_setup PUBLIC baton_bundle baton_system baton_lib baton_time)
