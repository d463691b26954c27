/* Fuzzes messages from another site. A message is refused with a reason, or its size is bounded and its names
 * cannot leave the replica's directory. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "replica/protocol/message.h"

static void check_request(const struct request *r)
{
    assert(strchr(r->vm, '/') == NULL && strchr(r->name, '/') == NULL && strchr(r->disk, '/') == NULL);
    assert(strlen(r->vm) == 36 || r->vm[0] == '\0');
    assert(r->name[0] != '.' && r->disk[0] != '.');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_object *m = NULL;
    struct err e = ERR_INIT;
    struct request r;
    size_t len = 0, bytes = 0;

    if (size < MESSAGE_HEAD || message_decode_length_prefix(data, &len, &e) != 0) {
        return 0;
    }
    len = len < size - MESSAGE_HEAD ? len : size - MESSAGE_HEAD;
    if (message_parse(data + MESSAGE_HEAD, len, &m, &bytes, &e) != 0) {
        assert(m == NULL && e.rc != 0 && e.msg[0] != '\0');
        return 0;
    }
    assert(bytes <= MESSAGE_DATA_MAX);
    if (request_parse_from_message(m, &r, &e) == 0) {
        check_request(&r);
    }
    (void)message_extract_error(m, &e);
    json_object_put(m);
    return 0;
}
