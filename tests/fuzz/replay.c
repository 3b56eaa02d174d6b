/* A main function that replaces libFuzzer: runs the target on every file in the given folders. Each input gets a
 * buffer of exactly its length, so that a sanitizer sees overruns. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "fuzz.h"

static void replay(const char *folder, const char *name)
{
    char path[1024];
    CHECK(snprintf(path, sizeof path, "%s/%s", folder, name) < (int)sizeof path);
    FILE *file = fopen(path, "rb");
    CHECK(file != nullptr && fseek(file, 0, SEEK_END) == 0);
    size_t len = (size_t)ftell(file);
    uint8_t *bytes = malloc(len);
    rewind(file);
    CHECK((bytes != nullptr || len == 0) && fread(bytes, 1, len, file) == len && fclose(file) == 0);
    (void)fprintf(stderr, "%s\n", path); /* after a crash, the last path printed is the cause */
    (void)LLVMFuzzerTestOneInput(bytes, len);
    free(bytes);
}

int main(int argc, char **argv)
{
    int count = 0;
    for (int i = 1; i < argc; i++) {
        DIR *folder = argv[i][0] == '-' ? nullptr : opendir(argv[i]); /* -runs=0 is for libFuzzer */
        for (const struct dirent *entry; folder != nullptr && (entry = readdir(folder)) != nullptr;) {
            if (entry->d_name[0] != '.') {
                replay(argv[i], entry->d_name);
                count++;
            }
        }
        CHECK(folder == nullptr || closedir(folder) == 0);
    }
    return count == 0;
}
