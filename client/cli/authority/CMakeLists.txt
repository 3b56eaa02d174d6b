add_library(baton_authority STATIC bundles.c certificates.c nodes.c prefixes.c rebuild.c state.c tokens.c)
target_link_libraries(baton_authority PUBLIC baton_bundle baton_common baton_lib)
