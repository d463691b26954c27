# clusterctl against the real shell, journal, core, stores and IPC; only hosts and agents are made up.
noinst_PROGRAMS += tests/cli/cluster
tests_cli_cluster_SOURCES = tests/cli/cluster.c tests/cli/cluster.h tests/cli/cluster_agents.c \
	tests/cli/cluster_host.c tests/cli/cluster_net.c tests/cli/cluster_orders.c
tests_cli_cluster_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS)
tests_cli_cluster_LDADD = libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) \
	$(GLIB_LIBS) $(QB_LIBS) $(SQLITE_LIBS) $(JSON_LIBS) $(XML_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS)
noinst_PROGRAMS += tests/cli/check_xml
tests_cli_check_xml_SOURCES = tests/cli/check_xml.c
tests_cli_check_xml_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS)
tests_cli_check_xml_LDADD = $(XML_LIBS)

TESTS += tests/cli/scenarios.py tests/cli/inspect tests/cli/issue tests/cli/looker tests/cli/mail tests/cli/man tests/cli/network
EXTRA_DIST += tests/cli/inspect tests/cli/issue tests/cli/looker tests/cli/looker.txt tests/cli/roles.txt tests/cli/mail tests/cli/man tests/cli/network tests/cli/scenarios.py tests/cli/scenarios tests/cli/domains tests/cli/mkdomain tests/cli/merge
TESTS += tests/cli/webhook
EXTRA_DIST += tests/cli/webhook
TESTS += tests/cli/quoted
EXTRA_DIST += tests/cli/quoted tests/cli/command_help.py

# clusterctl with the build's own program for Pacemaker's files, for transcripts.
if PE_STATUS
noinst_PROGRAMS += tests/cli/clusterctl_here
tests_cli_clusterctl_here_SOURCES = cli/main.c cli/import/import.c
tests_cli_clusterctl_here_CPPFLAGS = $(clusterctl_CPPFLAGS) -UCLUSTERD_CIB_PROGRAM -DCLUSTERD_CIB_PROGRAM='"$(abs_top_builddir)/cli/import/cib"'
tests_cli_clusterctl_here_CFLAGS = $(clusterctl_CFLAGS)
tests_cli_clusterctl_here_LDADD = $(clusterctl_LDADD)
endif
EXTRA_DIST += tests/cli/config tests/cli/import

# Audit trails of scenarios, read as recoveries.
noinst_PROGRAMS += tests/cli/tell
tests_cli_tell_SOURCES = tests/cli/tell.c
tests_cli_tell_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_tell_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_cli_tell_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)
TESTS += tests/cli/recoveries
EXTRA_DIST += tests/cli/recoveries tests/cli/recoveries.txt tests/cli/released

# The final states of scenarios, as `status` and `metrics` show them.
noinst_PROGRAMS += tests/cli/show_state
tests_cli_show_state_SOURCES = tests/cli/show_state.c
tests_cli_show_state_CFLAGS = $(tests_cli_cluster_CFLAGS)
tests_cli_show_state_LDADD = $(tests_cli_cluster_LDADD)
TESTS += tests/cli/declared-off
EXTRA_DIST += tests/cli/declared-off

# `clusterctl report`: the whole command, and its parsers.
TESTS += tests/cli/report
EXTRA_DIST += tests/cli/report
report_parsers = agents/host/report/definition.c agents/host/report/log.c agents/host/report/mask.c \
	agents/host/report/unescape.c
check_PROGRAMS += tests/cli/test_report_secrets
tests_cli_test_report_secrets_SOURCES = tests/cli/test_report_secrets.c $(report_parsers)
tests_cli_test_report_secrets_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_cli_test_report_secrets_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(JSON_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_command
tests_cli_test_command_SOURCES = tests/cli/test_command.c tests/cli/shell_double.c tests/cli/shell_double.h
tests_cli_test_command_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_command_LDADD = libservice.a libjson.a libcommands.a libdomain.a libadapters.a libjournal.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_access
tests_cli_test_access_SOURCES = tests/cli/test_access.c tests/cli/shell_double.c tests/cli/shell_double.h
tests_cli_test_access_CFLAGS = $(tests_cli_test_command_CFLAGS)
tests_cli_test_access_LDADD = $(tests_cli_test_command_LDADD)

check_PROGRAMS += tests/cli/test_console_request
tests_cli_test_console_request_SOURCES = tests/cli/test_console_request.c tests/cli/shell_double.c
tests_cli_test_console_request_CFLAGS = $(tests_cli_test_command_CFLAGS)
tests_cli_test_console_request_LDADD = $(tests_cli_test_command_LDADD)

check_PROGRAMS += tests/cli/test_typed_creation
tests_cli_test_typed_creation_SOURCES = tests/cli/test_typed_creation.c tests/cli/shell_double.c
tests_cli_test_typed_creation_CFLAGS = $(tests_cli_test_command_CFLAGS)
tests_cli_test_typed_creation_LDADD = $(tests_cli_test_command_LDADD)

check_PROGRAMS += tests/cli/test_table
tests_cli_test_table_SOURCES = tests/cli/test_table.c tests/cli/shell_double.c tests/cli/shell_double.h
tests_cli_test_table_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_table_LDADD = libcli.a libservice.a libjson.a libcommands.a libdomain.a libadapters.a libjournal.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS) $(YAML_LIBS)

check_PROGRAMS += tests/cli/test_changes
tests_cli_test_changes_SOURCES = tests/cli/test_changes.c
tests_cli_test_changes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_changes_LDADD = libcli.a $(CMOCKA_LIBS) $(JSON_LIBS)

check_PROGRAMS += tests/cli/test_config_diff
tests_cli_test_config_diff_SOURCES = tests/cli/test_config_diff.c
tests_cli_test_config_diff_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_config_diff_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_config_diff_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_metrics
tests_cli_test_metrics_SOURCES = tests/cli/test_metrics.c
tests_cli_test_metrics_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_metrics_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_metrics_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_create_input
tests_cli_test_create_input_SOURCES = tests/cli/test_create_input.c
tests_cli_test_create_input_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_cli_test_create_input_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_create_input_LDADD = $(clusterctl_LDADD) $(CMOCKA_LIBS)

check_PROGRAMS += tests/cli/test_values
tests_cli_test_values_SOURCES = tests/cli/test_values.c
tests_cli_test_values_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_cli_test_values_CFLAGS = $(tests_cli_test_create_input_CFLAGS)
tests_cli_test_values_LDADD = $(tests_cli_test_create_input_LDADD)

check_PROGRAMS += tests/cli/test_measure
tests_cli_test_measure_SOURCES = tests/cli/test_measure.c
tests_cli_test_measure_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_cli_test_measure_LDADD = libcli.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/cli/test_available
tests_cli_test_available_SOURCES = tests/cli/test_available.c
tests_cli_test_available_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_available_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_available_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge_volumes
tests_cli_test_judge_volumes_SOURCES = tests/cli/test_judge_volumes.c tests/cli/judged.c tests/cli/judged.h
tests_cli_test_judge_volumes_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_judge_volumes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_volumes_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge_timing
tests_cli_test_judge_timing_SOURCES = tests/cli/test_judge_timing.c tests/cli/judged.c tests/cli/judged.h
tests_cli_test_judge_timing_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_judge_timing_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_timing_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge
tests_cli_test_judge_SOURCES = tests/cli/test_judge.c tests/cli/judged.c tests/cli/judged.h
tests_cli_test_judge_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_judge_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_report
tests_cli_test_report_SOURCES = tests/cli/test_report.c cli/validate/report_html.c # with the build's own program
tests_cli_test_report_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli -DCLUSTERD_PAGE_PROGRAM='"$(abs_top_builddir)/cli/validate/page"'
tests_cli_test_report_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_cli_test_report_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge_cluster
tests_cli_test_judge_cluster_SOURCES = tests/cli/test_judge_cluster.c tests/cli/judged.c tests/cli/judged.h
tests_cli_test_judge_cluster_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_judge_cluster_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_cluster_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_setup
tests_cli_test_setup_SOURCES = tests/cli/test_setup.c
tests_cli_test_setup_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_setup_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_setup_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_next_steps
tests_cli_test_next_steps_SOURCES = tests/cli/test_next_steps.c
tests_cli_test_next_steps_CPPFLAGS = $(clusterctl_CPPFLAGS)
tests_cli_test_next_steps_CFLAGS = $(tests_cli_test_create_input_CFLAGS)
tests_cli_test_next_steps_LDADD = $(tests_cli_test_create_input_LDADD)

check_PROGRAMS += tests/cli/test_links
tests_cli_test_links_SOURCES = tests/cli/test_links.c
tests_cli_test_links_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_links_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_links_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge_network
tests_cli_test_judge_network_SOURCES = tests/cli/test_judge_network.c tests/cli/judged.c tests/cli/judged.h
tests_cli_test_judge_network_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_judge_network_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_network_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_judge_any
tests_cli_test_judge_any_SOURCES = tests/cli/test_judge_any.c
tests_cli_test_judge_any_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli -DFACTS='"$(abs_top_srcdir)/tests/cli/facts.json"'
tests_cli_test_judge_any_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_judge_any_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)
EXTRA_DIST += tests/cli/facts.json

check_PROGRAMS += tests/cli/test_fence_agent
tests_cli_test_fence_agent_SOURCES = tests/cli/test_fence_agent.c
tests_cli_test_fence_agent_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_fence_agent_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_cli_test_fence_agent_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/cli/test_fence_cipher
tests_cli_test_fence_cipher_SOURCES = tests/cli/test_fence_cipher.c
tests_cli_test_fence_cipher_CPPFLAGS = $(tests_cli_test_fence_agent_CPPFLAGS)
tests_cli_test_fence_cipher_CFLAGS = $(tests_cli_test_fence_agent_CFLAGS)
tests_cli_test_fence_cipher_LDADD = $(tests_cli_test_fence_agent_LDADD)

check_PROGRAMS += tests/cli/test_reservations
tests_cli_test_reservations_SOURCES = tests/cli/test_reservations.c
tests_cli_test_reservations_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_cli_test_reservations_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_cli_test_reservations_LDADD = libcli.a libjson.a libcommands.a libdomain.a libcore.a libcommon.a \
	$(CMOCKA_LIBS) $(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)
