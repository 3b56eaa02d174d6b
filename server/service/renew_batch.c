#include "service/renew_batch.h"

#include "service/portion.h"

static void take_portion(struct request *request, struct renew_batch_command *command, size_t n_left)
{
    struct portion portion = {0};
    for (command->n_renewals = 0; command->n_renewals < n_left && !portion_is_full(&portion);) {
        portion_add(&portion, request->service, command->renewals[command->n_renewals++].schedule_id);
    }
    request->n_later_renewals = n_left - command->n_renewals;
}

void renew_batch_begin(struct request *request)
{
    struct renew_batch_command *command = &request->parsed.command.renew_batch;
    take_portion(request, command, command->n_renewals);
}

bool renew_batch_advance(struct request *request, struct api_answer *answer)
{
    struct renew_batch_command *command = &request->parsed.command.renew_batch;
    api_join_results(&request->renewal_results, &answer->body);
    if (request->n_later_renewals == 0) {
        answer->body = request->renewal_results;
        request->renewal_results = (struct buffer){0};
        return false;
    }
    command->renewals += command->n_renewals;
    take_portion(request, command, request->n_later_renewals);
    return true;
}
