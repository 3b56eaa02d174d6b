#include <string.h>

#include "lib/secret.h"
#include "shared/bundle/bundle.h"
#include "shared/system/errors.h"

bool bundle_read_webhook(const char *file, char *url)
{
    char why[512];
    if (strstr(file, "://") != nullptr) {
        command_complain("the URL is a secret: write it into a file, and give that file's name to --webhook-file");
        return false;
    }
    if (secret_read(file, url, why, sizeof why) != SECRET_OK) {
        command_complain("webhook %s", strncmp(why, "token ", 6) == 0 ? why + 6 : why);
        return false;
    }
    if (strncasecmp(url, "https://", 8) != 0 && strncasecmp(url, "http://", 7) != 0) {
        command_complain("webhook file %s must hold a URL that begins with https:// or http://", file);
        return false;
    }
    return true;
}
