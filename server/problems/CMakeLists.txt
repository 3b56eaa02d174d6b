baton_room(problems
    SOURCES
        advice.c
        cluster.c
        hold.c
        host.c
        job.c
        job_advice.c
        job_cause.c
        members.c
        merge.c
        node.c
        problem.c
        removal.c
        text.c
        trigger_filter.c
    LINK baton_core baton_base)
