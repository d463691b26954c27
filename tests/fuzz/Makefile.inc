# One fuzzer for each parser of bytes that others wrote; list names them all, the agents' as well. Each is a test
# too: its corpus and some mutations of it, replayed. With --enable-fuzzers (and CC=clang) libFuzzer takes
# replay.c's place: tests/fuzz/run for half a minute of each, tests/fuzz/long for longer.
EXTRA_DIST += tests/fuzz/corpus tests/fuzz/list tests/fuzz/replay tests/fuzz/build tests/fuzz/run \
	tests/fuzz/long
if FUZZERS
FUZZ_FLAGS = -fsanitize=fuzzer
else
TESTS += tests/fuzz/replay
noinst_LIBRARIES += libfuzzreplay.a
libfuzzreplay_a_SOURCES = tests/fuzz/replay.c tests/fuzz/fuzz.h
FUZZ_MAIN = libfuzzreplay.a
endif

noinst_PROGRAMS += tests/fuzz/fuzz_snapshot
tests_fuzz_fuzz_snapshot_SOURCES = tests/fuzz/fuzz_snapshot.c
tests_fuzz_fuzz_snapshot_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_snapshot_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_snapshot_LDADD = $(FUZZ_MAIN) libshell.a libcore.a libcommon.a $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_events
tests_fuzz_fuzz_events_SOURCES = tests/fuzz/fuzz_events.c
tests_fuzz_fuzz_events_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_events_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_events_LDADD = $(FUZZ_MAIN) libcore.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_shell_message
tests_fuzz_fuzz_shell_message_SOURCES = tests/fuzz/fuzz_shell_message.c
tests_fuzz_fuzz_shell_message_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_shell_message_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_shell_message_LDADD = $(FUZZ_MAIN) libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_inventory
tests_fuzz_fuzz_inventory_SOURCES = tests/fuzz/fuzz_inventory.c
tests_fuzz_fuzz_inventory_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_inventory_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_inventory_LDADD = $(FUZZ_MAIN) libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_load_counters
tests_fuzz_fuzz_load_counters_SOURCES = tests/fuzz/fuzz_load_counters.c
tests_fuzz_fuzz_load_counters_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_load_counters_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_load_counters_LDADD = $(FUZZ_MAIN) libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_apt_list
tests_fuzz_fuzz_apt_list_SOURCES = tests/fuzz/fuzz_apt_list.c agents/host/update_list.c
tests_fuzz_fuzz_apt_list_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_apt_list_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_apt_list_LDADD = $(FUZZ_MAIN) $(JSON_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_nfs_reply
tests_fuzz_fuzz_nfs_reply_SOURCES = tests/fuzz/fuzz_nfs_reply.c
tests_fuzz_fuzz_nfs_reply_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_nfs_reply_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_nfs_reply_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_storage_client
tests_fuzz_fuzz_storage_client_SOURCES = tests/fuzz/fuzz_storage_client.c
tests_fuzz_fuzz_storage_client_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_storage_client_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_storage_client_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_canary
tests_fuzz_fuzz_canary_SOURCES = tests/fuzz/fuzz_canary.c agents/host/drill_canary.c agents/host/drill_guest.c
tests_fuzz_fuzz_canary_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_canary_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_canary_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_report
tests_fuzz_fuzz_report_SOURCES = tests/fuzz/fuzz_report.c $(report_parsers)
tests_fuzz_fuzz_report_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_report_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_report_LDADD = $(FUZZ_MAIN) libdomain.a libcommon.a $(GLIB_LIBS) $(JSON_LIBS) $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_app_check
tests_fuzz_fuzz_app_check_SOURCES = tests/fuzz/fuzz_app_check.c agents/vm/app_answer.c
tests_fuzz_fuzz_app_check_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_app_check_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_app_check_LDADD = $(FUZZ_MAIN) libcommon.a $(JSON_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_agent
tests_fuzz_fuzz_agent_SOURCES = tests/fuzz/fuzz_agent.c
tests_fuzz_fuzz_agent_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_agent_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_agent_LDADD = $(FUZZ_MAIN) libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_program
tests_fuzz_fuzz_program_SOURCES = tests/fuzz/fuzz_program.c
tests_fuzz_fuzz_program_CPPFLAGS = $(AM_CPPFLAGS) $(clusterd_paths)
tests_fuzz_fuzz_program_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_program_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_program_LDADD = $(FUZZ_MAIN) libadapters.a libcommon.a $(GLIB_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_journal_message
tests_fuzz_fuzz_journal_message_SOURCES = tests/fuzz/fuzz_journal_message.c
tests_fuzz_fuzz_journal_message_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_journal_message_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_journal_message_LDADD = $(FUZZ_MAIN) libjournal.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_witness
tests_fuzz_fuzz_witness_SOURCES = tests/fuzz/fuzz_witness.c
tests_fuzz_fuzz_witness_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_witness_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_witness_LDADD = $(FUZZ_MAIN) libjournal.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_journal_load
tests_fuzz_fuzz_journal_load_SOURCES = tests/fuzz/fuzz_journal_load.c
tests_fuzz_fuzz_journal_load_CFLAGS = $(AM_CFLAGS) $(SQLITE_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_journal_load_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_journal_load_LDADD = $(FUZZ_MAIN) libadapters.a libjournal.a libcommon.a $(SQLITE_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_request
tests_fuzz_fuzz_request_SOURCES = tests/fuzz/fuzz_request.c tests/cli/shell_double.c tests/cli/shell_double.h
tests_fuzz_fuzz_request_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_request_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_request_LDADD = $(FUZZ_MAIN) libservice.a libjson.a libcommands.a libdomain.a libadapters.a libjournal.a libcore.a libcommon.a $(JSON_LIBS) $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_domain_xml
tests_fuzz_fuzz_domain_xml_SOURCES = tests/fuzz/fuzz_domain_xml.c
tests_fuzz_fuzz_domain_xml_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_domain_xml_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_domain_xml_LDADD = $(FUZZ_MAIN) libdomain.a libcommon.a $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_snapshot_xml
tests_fuzz_fuzz_snapshot_xml_SOURCES = tests/fuzz/fuzz_snapshot_xml.c
tests_fuzz_fuzz_snapshot_xml_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_snapshot_xml_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_snapshot_xml_LDADD = $(FUZZ_MAIN) libdomain.a libcommon.a $(XML_LIBS)

fuzz_cli = cli/config/file.c cli/config/model.c cli/config/cluster.c cli/config/domain.c cli/config/domain_text.c cli/config/faults.c cli/config/schema.c cli/config/try.c cli/config/export.c cli/config/diff.c cli/config/diff_edit.c cli/config/diff_site.c cli/config/order.c cli/request/client.c cli/output/output.c cli/output/text.c cli/output/xml.c cli/request/query.c cli/read_file.c cli/worker.c
noinst_PROGRAMS += tests/fuzz/fuzz_config_xml
tests_fuzz_fuzz_config_xml_SOURCES = tests/fuzz/fuzz_config_xml.c tests/fuzz/fuzz_file.h $(fuzz_cli)
tests_fuzz_fuzz_config_xml_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_fuzz_fuzz_config_xml_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_config_xml_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_config_xml_LDADD = $(FUZZ_MAIN) libcli.a libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_cib
tests_fuzz_fuzz_cib_SOURCES = tests/fuzz/fuzz_cib.c tests/fuzz/fuzz_file.h
tests_fuzz_fuzz_cib_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_fuzz_fuzz_cib_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_cib_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_cib_LDADD = $(FUZZ_MAIN) libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_conf
tests_fuzz_fuzz_conf_SOURCES = tests/fuzz/fuzz_conf.c tests/fuzz/fuzz_file.h
tests_fuzz_fuzz_conf_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_conf_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_conf_LDADD = $(FUZZ_MAIN) libadapters.a libcommon.a $(GLIB_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_units
tests_fuzz_fuzz_units_SOURCES = tests/fuzz/fuzz_units.c cli/request/timestamp.c
tests_fuzz_fuzz_units_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_fuzz_fuzz_units_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_units_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_units_LDADD = $(FUZZ_MAIN) libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_secret
tests_fuzz_fuzz_secret_SOURCES = tests/fuzz/fuzz_secret.c
tests_fuzz_fuzz_secret_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_secret_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_secret_LDADD = $(FUZZ_MAIN) libcommon.a
noinst_PROGRAMS += tests/fuzz/fuzz_origin
tests_fuzz_fuzz_origin_SOURCES = tests/fuzz/fuzz_origin.c
tests_fuzz_fuzz_origin_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_origin_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_origin_LDADD = $(FUZZ_MAIN) libjson.a libcommon.a
noinst_PROGRAMS += tests/fuzz/fuzz_image_list
tests_fuzz_fuzz_image_list_SOURCES = tests/fuzz/fuzz_image_list.c
tests_fuzz_fuzz_image_list_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_image_list_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_image_list_LDADD = $(FUZZ_MAIN) libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_served
tests_fuzz_fuzz_served_SOURCES = tests/fuzz/fuzz_served.c tests/fuzz/fuzz_file.h agents/volume/server.c
tests_fuzz_fuzz_served_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_served_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_served_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_nodelist
tests_fuzz_fuzz_nodelist_SOURCES = tests/fuzz/fuzz_nodelist.c agents/host/link_edit.c
tests_fuzz_fuzz_nodelist_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_nodelist_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_nodelist_LDADD = $(FUZZ_MAIN) libadapters.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_console
tests_fuzz_fuzz_console_SOURCES = tests/fuzz/fuzz_console.c
tests_fuzz_fuzz_console_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_console_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_console_LDADD = $(FUZZ_MAIN) libjson.a libcommon.a $(JSON_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_replica_message
tests_fuzz_fuzz_replica_message_SOURCES = tests/fuzz/fuzz_replica_message.c
tests_fuzz_fuzz_replica_message_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_replica_message_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_replica_message_LDADD = $(FUZZ_MAIN) libreplica.a libcommon.a $(JSON_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_cipher_labels
tests_fuzz_fuzz_cipher_labels_SOURCES = tests/fuzz/fuzz_cipher_labels.c
tests_fuzz_fuzz_cipher_labels_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_cipher_labels_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_cipher_labels_LDADD = $(FUZZ_MAIN) libreplica.a libdomain.a libcommon.a $(XML_LIBS) $(GNUTLS_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_delta
tests_fuzz_fuzz_delta_SOURCES = tests/fuzz/fuzz_delta.c
tests_fuzz_fuzz_delta_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_delta_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_delta_LDADD = $(FUZZ_MAIN) libreplica.a libcommon.a $(XXHASH_LIBS) $(ZSTD_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_netlink
tests_fuzz_fuzz_netlink_SOURCES = tests/fuzz/fuzz_netlink.c
tests_fuzz_fuzz_netlink_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_netlink_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_netlink_LDADD = $(FUZZ_MAIN) libadapters.a libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_neighbors
tests_fuzz_fuzz_neighbors_SOURCES = tests/fuzz/fuzz_neighbors.c
tests_fuzz_fuzz_neighbors_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_neighbors_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_neighbors_LDADD = $(FUZZ_MAIN) libadapters.a libcommon.a $(GLIB_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_hosts_file
tests_fuzz_fuzz_hosts_file_SOURCES = tests/fuzz/fuzz_hosts_file.c
tests_fuzz_fuzz_hosts_file_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_hosts_file_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_hosts_file_LDADD = $(FUZZ_MAIN) libcommon.a

noinst_PROGRAMS += tests/fuzz/fuzz_roles
tests_fuzz_fuzz_roles_SOURCES = tests/fuzz/fuzz_roles.c
tests_fuzz_fuzz_roles_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_fuzz_fuzz_roles_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_roles_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_roles_LDADD = $(FUZZ_MAIN) $(clusterctl_LDADD)

noinst_PROGRAMS += tests/fuzz/fuzz_ssh_keys
tests_fuzz_fuzz_ssh_keys_SOURCES = tests/fuzz/fuzz_ssh_keys.c
tests_fuzz_fuzz_ssh_keys_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_fuzz_fuzz_ssh_keys_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_ssh_keys_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_ssh_keys_LDADD = $(FUZZ_MAIN) $(clusterctl_LDADD)

noinst_PROGRAMS += tests/fuzz/fuzz_pending_disks
tests_fuzz_fuzz_pending_disks_SOURCES = tests/fuzz/fuzz_pending_disks.c
tests_fuzz_fuzz_pending_disks_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_pending_disks_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_pending_disks_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libjson.a libcommon.a $(replica_libs)

noinst_PROGRAMS += tests/fuzz/fuzz_untrusted_image
tests_fuzz_fuzz_untrusted_image_SOURCES = tests/fuzz/fuzz_untrusted_image.c
tests_fuzz_fuzz_untrusted_image_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_untrusted_image_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_untrusted_image_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libcommon.a $(ZLIB_LIBS) $(ZSTD_LIBS) $(JSON_LIBS) $(XML_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_ovf
tests_fuzz_fuzz_ovf_SOURCES = tests/fuzz/fuzz_ovf.c tests/fuzz/fuzz_foreign_vm.h
tests_fuzz_fuzz_ovf_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_ovf_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_ovf_LDADD = $(FUZZ_MAIN) $(import_libraries)

noinst_PROGRAMS += tests/fuzz/fuzz_vmx
tests_fuzz_fuzz_vmx_SOURCES = tests/fuzz/fuzz_vmx.c tests/fuzz/fuzz_foreign_vm.h
tests_fuzz_fuzz_vmx_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_vmx_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_vmx_LDADD = $(FUZZ_MAIN) $(import_libraries)

noinst_PROGRAMS += tests/fuzz/fuzz_ova
tests_fuzz_fuzz_ova_SOURCES = tests/fuzz/fuzz_ova.c tests/fuzz/fuzz_file.h
tests_fuzz_fuzz_ova_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_ova_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_ova_LDADD = $(FUZZ_MAIN) $(import_libraries)

noinst_PROGRAMS += tests/fuzz/fuzz_esxi
tests_fuzz_fuzz_esxi_SOURCES = tests/fuzz/fuzz_esxi.c
tests_fuzz_fuzz_esxi_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_esxi_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_esxi_LDADD = $(FUZZ_MAIN) libimport.a

# The script replay is not made from replay.c, as a built-in rule of make assumes when that file is newer.
tests/fuzz/replay: ;

noinst_PROGRAMS += tests/fuzz/fuzz_api
tests_fuzz_fuzz_api_SOURCES = tests/fuzz/fuzz_api.c
tests_fuzz_fuzz_api_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_api_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_api_LDADD = $(FUZZ_MAIN) $(api_libraries)
