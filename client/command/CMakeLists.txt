# The subcommands, for the program and for tests.
add_library(baton_command STATIC
    api/actor.c
    api/listing.c
    api/request.c
    api/statefulset.c
    cmd/acquire.c
    cmd/cluster.c
    cmd/dispatch.c
    cmd/fence_check.c
    cmd/fence_file.c
    cmd/firings.c
    cmd/freeze.c
    cmd/group.c
    cmd/list.c
    cmd/locks.c
    cmd/member.c
    cmd/member_sync.c
    cmd/run.c
    cmd/schedule.c
    cmd/token.c
    cmd/token_secret.c
    cmd/watch.c
    format/event_line.c
    format/explain.c
    format/output.c
    format/phrase.c
    format/show.c
    format/table.c
    format/timetable_summary.c
    run/ask.c
    run/attempt.c
    run/clock.c
    run/control.c
    run/cron_zone.c
    run/environment.c
    run/handover.c
    run/kubernetes_job.c
    run/loop.c
    run/naming.c
    run/occurrence.c
    run/options.c
    run/outcome.c
    run/peers.c
    run/prepare.c
    run/progress.c
    run/record.c
    run/refusal.c
    run/release.c
    run/status.c
    run/ttl.c
    run/zone_change.c
    schedule/get.c
    schedule/list.c
    schedule/rm.c
    schedule/set.c)
target_link_libraries(baton_command PUBLIC baton_common baton_firing baton_job baton_lib PkgConfig::JANSSON PkgConfig::CRYPTO)

# `baton token new` uses either TLS library: GnuTLS like the server, unless only OpenSSL is there or is linked in anyway.
if(BATON_STATIC)
    pkg_search_module(CRYPTO REQUIRED IMPORTED_TARGET libcrypto>=1.1.1)
else()
    pkg_search_module(CRYPTO REQUIRED IMPORTED_TARGET gnutls>=3.7 libcrypto>=1.1.1)
endif()
if(CRYPTO_MODULE_NAME STREQUAL libcrypto)
    set_property(SOURCE cmd/token_secret.c APPEND PROPERTY COMPILE_DEFINITIONS BATON_OPENSSL)
endif()
