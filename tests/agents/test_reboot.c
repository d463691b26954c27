/* To detect that a host has a newer kernel installed than it runs, the agent compares kernel release strings.
 * The comparison uses the version numbers, not the flavor (such as "cloud-amd64"). */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "host/update.h"

static void kernels_are_ordered_by_version_and_not_by_flavor(void **unused)
{
    static const char *const ascending[] = {"6.1.0-9-amd64", "6.1.0-10-cloud-amd64", "6.12.74+deb13-amd64",
                                            "6.12.74+deb13+1-amd64", "6.12.100+deb13-amd64"};

    (void)unused;
    for (size_t i = 0; i < sizeof ascending / sizeof *ascending; i++) {
        for (size_t k = 0; k < sizeof ascending / sizeof *ascending; k++) {
            assert_int_equal(is_newer_kernel(ascending[i], ascending[k]), i > k);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(kernels_are_ordered_by_version_and_not_by_flavor)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
