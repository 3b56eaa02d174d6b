# One run of a job, for `baton run` and the agent.
foreach(part job firing spec output)
    add_subdirectory(${part})
endforeach()

add_library(baton_run STATIC
    ask.c
    attempt.c
    capture.c
    conditions.c
    control.c
    environment.c
    growth.c
    handover.c
    inhibitor.c
    kubernetes_job.c
    loop.c
    naming.c
    options.c
    outcome.c
    peers.c
    prepare.c
    progress.c
    reboot.c
    reboot_wait.c
    refusal.c
    status.c
    ttl.c
    verify.c
    work_limit.c
    zone_change.c
    check/check.c
    occurrence/cron_zone.c
    occurrence/occurrence.c
    record/record.c)
target_link_libraries(baton_run PUBLIC baton_common baton_firing baton_job baton_output baton_spec)
