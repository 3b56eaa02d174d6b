/* hosts: GET /hosts and GET /hosts/{host}. */
#ifndef BATON_SERVICE_HOSTS_H
#define BATON_SERVICE_HOSTS_H

#include "service/request.h"

void request_show_host(struct request *request, struct lock_table *table, struct api_answer *answer);
/* Handles GET /hosts. Sends the response and frees the request, either at once or in a later iteration of the event
 * loop. */
void request_list_hosts(struct request *request);

#endif
