/* Redis: SET … NX and DEL, each with a WAIT for one replica in the same packet, which is the nearest it has to a quorum. */
#include <string.h>

#include "load.h"

static void redis_ask(struct client *client)
{
    if (client->holds) {
        buffer_printf(&client->out, "DEL %s\r\nWAIT 1 0\r\n", client->name);
    } else {
        buffer_printf(&client->out, "SET %s %s NX PX 60000\r\nWAIT 1 0\r\n", client->name, client->name);
    }
}

static bool redis_hear(struct client *client)
{
    const char *text = (const char *)client->in.base;
    const char *success = client->holds ? ":1\r\n:" : "+OK\r\n:";
    if (strchr(text, '\n') == strrchr(text, '\n')) {
        return false; /* fewer than two lines */
    }
    client_expect(client, strncmp(text, success, strlen(success)) == 0);
    return true;
}

const struct protocol speak_redis = {.name = "redis", .ask = redis_ask, .hear = redis_hear};
