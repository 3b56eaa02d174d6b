# `baton notify`: reports changes of state to a webhook or a command.
add_library(baton_notify STATIC
    body.c
    bulk.c
    command.c
    details.c
    episode.c
    lapses.c
    member_health.c
    message.c
    notifier.c
    observation.c
    outage.c
    problems.c
    reader.c
    receiver.c
    record.c
    record_text.c
    removals.c
    report.c
    shell.c
    term.c
    webhook_curl.c)
target_link_libraries(baton_notify PUBLIC baton_common baton_job baton_output PkgConfig::JANSSON)
