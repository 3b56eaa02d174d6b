#include <string.h>

#include "lib/secret.h"
#include "shared/bundle/bundle.h"
#include "shared/system/errors.h"

bool bundle_read_url(const char *purpose, const char *file, char *url)
{
    char why[512];
    if (strstr(file, "://") != nullptr) {
        command_complain("the URL is a secret: write it into a file, and give that file's name to --%s-file", purpose);
        return false;
    }
    if (secret_read(file, url, why, sizeof why) != SECRET_OK) {
        command_complain("%s %s", purpose, strncmp(why, "token ", 6) == 0 ? why + 6 : why);
        return false;
    }
    if (strncasecmp(url, "https://", 8) != 0 && strncasecmp(url, "http://", 7) != 0) {
        command_complain("%s file %s must hold a URL that begins with https:// or http://", purpose, file);
        return false;
    }
    return true;
}
