/* Fuzzes the parser of the response to a node's join request, which the server or anything in between may have sent.
 * The input is a two-byte status and the body. It must be rejected with a reason, or name a member. */
#include "api/api.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct api_joined joined;
    struct error_text why = {{0}};
    if (len < 2) {
        return 0;
    }
    unsigned status = (unsigned)bytes[0] << 8 | bytes[1];
    bool is_joined = api_parse_joined(status, (struct slice){bytes + 2, len - 2}, &joined, &why);
    CHECK(is_joined == (why.text[0] == 0) && (!is_joined || joined.id > 0));
    return 0;
}
