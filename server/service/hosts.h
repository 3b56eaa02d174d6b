/* hosts: GET /hosts and GET /hosts/{host}. */
#ifndef BATON_SERVICE_HOSTS_H
#define BATON_SERVICE_HOSTS_H

#include "service/request.h"

void request_show_host(struct request *request, struct lock_table *table, struct api_answer *answer);
/* Answers, now or in a later turn of the loop, and frees the request. */
void request_list_hosts(struct request *request);

#endif
