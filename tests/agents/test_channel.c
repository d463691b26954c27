/* The cluster option migration_transport (auto, tls, plain or ssh) determines how a live migration connects
 * to its target. Migration methods that this transport cannot carry, such as RDMA with TLS, are refused. If
 * QEMU does not support a compression method, the next best method is used. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <libvirt/virterror.h>
#include <string.h>

#include "agents/move/channel.h"
#include "agents/move/method.h"
#include "agents/move/steer.h"
#include "common/rc.h"

#define SSH "qemu+ssh://node2/system"
#define TCP "qemu+tcp://node2/system"
#define TLS "qemu+tls://node2/system"

static void assert_route(enum channel c, bool certificate, bool addresses, const char *uri, bool tls,
                         bool other)
{
    struct err e = ERR_INIT;
    bool by_tls, by_uri;

    assert_int_equal(channel_get_allowed_route_kinds(c, certificate, addresses, uri, &by_tls, &by_uri, &e),
                     RC_OK);
    assert_int_equal(by_tls, tls);
    assert_int_equal(by_uri, other);
}

static void does_not_go(enum channel c, bool certificate, bool addresses, const char *uri, const char *why,
                        const char *remedy)
{
    struct err e = ERR_INIT;
    bool by_tls, by_uri;

    assert_int_equal(channel_get_allowed_route_kinds(c, certificate, addresses, uri, &by_tls, &by_uri, &e),
                     RC_REFUSED);
    assert_non_null(strstr(e.msg, why));
    assert_non_null(strstr(e.hint, remedy));
}

static void migration_transport_determines_which_libvirt_connections_are_tried(void **unused)
{
    (void)unused;
    assert_route(CHANNEL_AUTO, true, true, SSH, true, true);
    assert_route(CHANNEL_AUTO, false, true, SSH, false, true);
    assert_route(CHANNEL_AUTO, true, false, TCP, false, true); /* the operator's own way */
    assert_route(CHANNEL_PLAIN, true, true, SSH, true, true);
    assert_route(CHANNEL_TLS, true, true, SSH, true, false);
    assert_route(CHANNEL_TLS, false, false, TLS, false, true);
    assert_route(CHANNEL_SSH, true, true, SSH, false, true);
}

static void an_unavailable_migration_transport_is_refused_with_a_hint(void **unused)
{
    (void)unused;
    does_not_go(CHANNEL_TLS, false, true, SSH, "requires a cluster certificate", "cluster setup");
    does_not_go(CHANNEL_TLS, true, false, TCP, TCP, "remove migration_uri");
    does_not_go(CHANNEL_AUTO, true, false, "qemu+ext://node2/system", "neither TLS nor SSH", "=plain");
    does_not_go(CHANNEL_SSH, true, false, TLS, TLS, "remove migration_uri");
}

static const char *channel_used(enum channel c, struct route route, bool rdma)
{
    channel_apply_to_route(c, &route);
    return channel_name_used_for_memory(&route, rdma);
}

static void a_migration_reports_whether_it_used_tls_ssh_or_plain_tcp(void **unused)
{
    const struct route tls = {.uri = TLS}, ssh = {.uri = SSH}, tcp = {.uri = TCP};

    (void)unused;
    assert_string_equal(channel_used(CHANNEL_AUTO, tls, false), "tls");
    assert_string_equal(channel_used(CHANNEL_AUTO, ssh, false), "ssh");
    assert_string_equal(channel_used(CHANNEL_AUTO, tcp, false), "plain");
    assert_string_equal(channel_used(CHANNEL_AUTO, tls, true), "plain"); /* RDMA */
    assert_string_equal(channel_used(CHANNEL_AUTO, ssh, true), "plain");
    assert_string_equal(channel_used(CHANNEL_PLAIN, tls, false), "plain");
    assert_string_equal(channel_used(CHANNEL_PLAIN, ssh, false), "plain");
    assert_string_equal(channel_used(CHANNEL_TLS, tls, false), "tls");
    assert_string_equal(channel_used(CHANNEL_SSH, ssh, false), "ssh");
}

static void only_auto_replaces_a_qemu_without_certificates_by_the_tunnel(void **unused)
{
    static const char lacks[] = "Unable to access credentials /etc/pki/qemu/ca-cert.pem";
    struct route route = {.uri = TLS, .tls = true};

    (void)unused;
    assert_false(channel_fall_back_to_tunnel(CHANNEL_TLS, &route, lacks));
    assert_false(channel_fall_back_to_tunnel(CHANNEL_AUTO, &route, "No route to host"));
    assert_true(channel_fall_back_to_tunnel(CHANNEL_AUTO, &route, lacks));
    assert_true(route.tunnelled);
    assert_string_equal(channel_name_used_for_memory(&route, false), "tls");
    assert_false(channel_fall_back_to_tunnel(CHANNEL_AUTO, &route, lacks));
}

static void external_hosts_get_unencrypted_data_only_with_a_tcp_uri(void **unused)
{
    static const char local[] = "qemu:///system";

    (void)unused;
    assert_int_equal(channel_for_external_hosts(local, SSH), CHANNEL_SSH);
    assert_int_equal(channel_for_external_hosts("qemu+libssh2://a/system", local), CHANNEL_SSH);
    assert_int_equal(channel_for_external_hosts("qemu+tcp://localhost/system", SSH), CHANNEL_SSH);
    assert_int_equal(channel_for_external_hosts(local, "qemu://a/system"), CHANNEL_TLS);
    assert_int_equal(channel_for_external_hosts(SSH, TLS), CHANNEL_TLS);
    assert_int_equal(channel_for_external_hosts(TCP, SSH), CHANNEL_PLAIN);
    assert_int_equal(channel_for_external_hosts(local, "qemu+unix:///system?socket=/run/a"), CHANNEL_COUNT);
    assert_int_equal(channel_for_external_hosts("qemu+ext:///system?command=a", SSH), CHANNEL_COUNT);
}

static void migration_methods_that_the_chosen_transport_cannot_encrypt_are_refused(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(channel_check_supports_method(CHANNEL_AUTO, true, false, &e), RC_OK);
    assert_int_equal(channel_check_supports_method(CHANNEL_PLAIN, true, false, &e), RC_OK);
    assert_int_equal(channel_check_supports_method(CHANNEL_TLS, false, true, &e), RC_OK);
    assert_int_equal(channel_check_supports_method(CHANNEL_TLS, true, false, &e), RC_REFUSED);
    assert_int_equal(channel_check_supports_method(CHANNEL_SSH, true, false, &e), RC_REFUSED);
    assert_int_equal(channel_check_supports_method(CHANNEL_SSH, false, true, &e), RC_REFUSED);
}

static void only_valid_migration_transport_names_are_accepted(void **unused)
{
    (void)unused;
    assert_int_equal(channel_parse("ssh"), CHANNEL_SSH);
    assert_int_equal(channel_parse("auto"), CHANNEL_AUTO);
    assert_int_equal(channel_parse("TLS"), CHANNEL_COUNT);
    assert_int_equal(channel_parse(""), CHANNEL_COUNT);
}

static void post_copy_recovery_is_used_only_with_libvirt_versions_that_handle_it(void **unused)
{
    (void)unused;
    assert_false(libvirt_can_resume_post_copy(8004000));
    assert_true(libvirt_can_resume_post_copy(8005000));
    assert_true(libvirt_can_resume_post_copy(11001000));
    assert_false(libvirt_can_resume_post_copy(11002000));
    assert_false(libvirt_can_resume_post_copy(11003001));
    assert_true(libvirt_can_resume_post_copy(11004000));
}

static void a_migration_over_a_slow_link_uses_the_best_available_compression(void **unused)
{
    const struct method_facts qemu7 = {.mt = true, .streams = true}, qemu10 = {.streams = true},
                              tunnelled = {.mt = true}, tunnelled10 = {.mt = false};

    (void)unused;
    assert_int_equal(method_for_slow_link(&qemu7), METHOD_MT);
    assert_int_equal(method_for_slow_link(&qemu10), METHOD_ZSTD);
    assert_int_equal(method_for_slow_link(&tunnelled10), METHOD_XBZRLE);
    assert_int_equal(method_fallback_if_refused(METHOD_MT, &qemu7), METHOD_ZSTD);
    assert_int_equal(method_fallback_if_refused(METHOD_MT, &tunnelled), METHOD_XBZRLE);
    assert_int_equal(method_fallback_if_refused(METHOD_ZSTD, &qemu10), METHOD_XBZRLE);
    assert_int_equal(method_fallback_if_refused(METHOD_XBZRLE, &qemu10), METHOD_SINGLE);
    assert_int_equal(method_fallback_if_refused(METHOD_PARALLEL, &qemu10), METHOD_SINGLE);
}

static void an_unsupported_migration_option_is_distinguished_from_other_libvirt_errors(void **unused)
{
    (void)unused;
    assert_true(method_error_means_unsupported(VIR_ERR_ARGUMENT_UNSUPPORTED,
                                               "Migration option 'compress' is not supported"));
    assert_true(method_error_means_unsupported(VIR_ERR_INVALID_ARG, "Unsupported compression method 'zstd'"));
    assert_true(method_error_means_unsupported(VIR_ERR_INTERNAL_ERROR,
                                               "unable to execute QEMU command 'migrate-set-parameters'"));
    assert_false(method_error_means_unsupported(VIR_ERR_SYSTEM_ERROR,
                                                "unable to connect to server: No route to host"));
    assert_false(
        method_error_means_unsupported(VIR_ERR_INTERNAL_ERROR, "QEMU unexpectedly closed the monitor"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(post_copy_recovery_is_used_only_with_libvirt_versions_that_handle_it),
        cmocka_unit_test(a_migration_over_a_slow_link_uses_the_best_available_compression),
        cmocka_unit_test(an_unsupported_migration_option_is_distinguished_from_other_libvirt_errors),
        cmocka_unit_test(migration_transport_determines_which_libvirt_connections_are_tried),
        cmocka_unit_test(an_unavailable_migration_transport_is_refused_with_a_hint),
        cmocka_unit_test(a_migration_reports_whether_it_used_tls_ssh_or_plain_tcp),
        cmocka_unit_test(only_auto_replaces_a_qemu_without_certificates_by_the_tunnel),
        cmocka_unit_test(external_hosts_get_unencrypted_data_only_with_a_tcp_uri),
        cmocka_unit_test(migration_methods_that_the_chosen_transport_cannot_encrypt_are_refused),
        cmocka_unit_test(only_valid_migration_transport_names_are_accepted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
