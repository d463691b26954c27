sbin_PROGRAMS += clusterctl
clusterctl_SOURCES = cli/main.c
clusterctl_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_HOST_PROGRAM='"$(pkglibexecdir)/host"' -DCLUSTERD_REPLICAS_PROGRAM='"$(pkglibexecdir)/replicas"' -DCLUSTERD_REPLICA_PROGRAM='"$(pkglibexecdir)/replica"' -DCLUSTERD_PAGE_PROGRAM='"$(pkglibexecdir)/page"' -DCLUSTERD_OCF_ROOT='"$(ocfrootdir)"' -I$(top_srcdir)/cli -I$(top_builddir) -I$(top_builddir)/cli
clusterctl_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS) $(XML_CFLAGS)
clusterctl_LDADD = libcli.a libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a \
	$(JSON_LIBS) $(QB_LIBS) $(XML_LIBS)

noinst_LIBRARIES += libcli.a
libcli_a_SOURCES = \
	cli/arrival.c cli/arrival.h \
	cli/ask.c cli/ask.h \
	cli/available.c cli/available.h \
	cli/changes.c cli/changes.h \
	cli/cli.h \
	cli/client.c cli/client.h \
	cli/cmd/alert.c \
	cli/cmd/arm.c \
	cli/cmd/backup.c \
	cli/cmd/cluster.c \
	cli/cmd/config.c \
	cli/cmd/events.c \
	cli/cmd/explain.c \
	cli/cmd/load.c cli/load.h \
	cli/cmd/update.c cli/update_text.c cli/update_text.h \
	cli/cmd/failover.c \
	cli/cmd/seed.c \
	cli/cmd/fence.c cli/cmd/fence_agents.c \
	cli/cmd/metrics.c \
	cli/cmd/node.c \
	cli/cmd/ops.c \
	cli/cmd/option.c \
	cli/cmd/quorum.c \
	cli/cmd/replica.c \
	cli/cmd/rule.c \
	cli/cmd/network.c \
	cli/cmd/site.c \
	cli/cmd/status.c \
	cli/cmd/trial.c \
	cli/cmd/validate.c \
	cli/cmd/vm.c \
	cli/cmd/vm_add.c \
	cli/cmd/vm_console.c \
	cli/cmd/vm_edit.c \
	cli/cmd/volume.c \
	cli/cmd/witness.c \
	cli/complete.c \
	cli/config/cluster.c \
	cli/config/diff.c cli/config/diff.h cli/config/diff_site.c \
	cli/config/domain.c cli/config/domain_text.c \
	cli/config/export.c \
	cli/config/faults.c \
	cli/config/file.c \
	cli/config/model.c cli/config/model.h \
	cli/config/schema.c \
	cli/config/try.c \
	cli/editor.c cli/editor.h \
	cli/external.c cli/external.h \
	cli/from_host.c cli/from_host.h \
	cli/fence_agent.c cli/fence_agent.h \
	cli/volume_agents.c cli/volume_agents.h \
	cli/find.c \
	cli/handlers.c \
	cli/help.c \
	cli/import/alerts.c \
	cli/import/fences.c \
	cli/import/import.c cli/import/import.h \
	cli/import/options.c \
	cli/import/released.c \
	cli/import/remarks.c \
	cli/import/orders.c cli/import/rules.c cli/import/stack.c cli/import/stack.h \
	cli/import/vms.c \
	cli/import/volumes.c \
	cli/install.c cli/install.h \
	cli/libvirt.c cli/libvirt.h \
	cli/line.c \
	cli/lists.c cli/lists.h \
	cli/local_disks.c cli/local_disks.h \
	cli/manual.c \
	cli/copy_method.c cli/copy_method.h \
	cli/measure.c cli/measure.h \
	cli/metrics.c cli/metrics.h \
	cli/names.c cli/names.h \
	cli/nearest.c \
	cli/order.c cli/order.h \
	cli/images.c cli/images.h \
	cli/outcome.c cli/outcome.h \
	cli/output/output.c cli/output/output.h cli/output/table.c cli/output/text.c cli/output/xml.c \
	cli/plan_text.c cli/plan_text.h \
	cli/progress.c cli/progress.h \
	cli/query.c cli/query.h \
	cli/parameters.c cli/parameters.h \
	cli/read_file.c cli/read_file.h \
	cli/received.c cli/received.h \
	cli/recoveries/recoveries.c cli/recoveries/recoveries.h cli/recoveries/ask.c cli/recoveries/json.c cli/recoveries/text.c \
	cli/setup/address.c cli/setup/address.h \
	cli/setup/decide.c cli/setup/decide.h \
	cli/setup/forecast.c cli/setup/forecast.h \
	cli/setup/hosts.c \
	cli/setup/join.c \
	cli/setup/links.c cli/setup/links.h \
	cli/setup/next.c cli/setup/next.h \
	cli/setup/roles.c cli/setup/roles.h \
	cli/setup/secrets.c cli/setup/secrets.h \
	cli/setup/setup.c cli/setup/setup.h \
	cli/setup/totem.c cli/setup/totem.h \
	cli/replica_runner.c cli/replica_runner.h \
	cli/ssh.c cli/ssh.h \
	cli/storage.c cli/storage.h \
	cli/validate/cluster.c cli/validate/cluster.h \
	cli/validate/compare.c cli/validate/compare.h \
	cli/validate/findings.c cli/validate/findings.h \
	cli/validate/judge.c cli/validate/judge.h \
	cli/validate/judge_certificates.c \
	cli/validate/judge_clocks.c \
	cli/validate/judge_cluster.c \
	cli/validate/judge_libvirt.c \
	cli/validate/judge_memory.c \
	cli/validate/judge_names.c \
	cli/validate/judge_network.c \
	cli/validate/judge_ports.c \
	cli/validate/judge_processors.c \
	cli/validate/judge_roles.c \
	cli/validate/judge_system.c \
	cli/validate/judge_timing.c \
	cli/validate/judge_vms.c \
	cli/validate/judge_volumes.c \
	cli/validate/judge_watchdog.c \
	cli/validate/listing.c cli/validate/listing.h \
	cli/validate/reach.c cli/validate/reach.h \
	cli/validate/report.c cli/validate/report.h cli/validate/report_html.c \
	cli/validate/ring.c cli/validate/ring.h \
	cli/validate/timing.c cli/validate/timing.h \
	cli/validate/validate.c cli/validate/validate.h \
	cli/validate/ways.c cli/validate/ways.h \
	cli/replica_storage.c cli/replica_storage.h \
	cli/timestamp.c cli/timestamp.h \
	cli/to_site.c cli/to_site.h \
	cli/switch.c cli/switch.h \
	cli/value.c cli/value.h \
	cli/wait.c cli/wait.h \
	cli/witness.h cli/witness_place.c
nodist_libcli_a_SOURCES = cli/configuration_rng.h
libcli_a_CPPFLAGS = $(clusterctl_CPPFLAGS)
libcli_a_CFLAGS = $(clusterctl_CFLAGS)

# What `validate --html` writes.
pkglibexec_PROGRAMS += cli/validate/page
cli_validate_page_SOURCES = cli/validate/page.c
nodist_cli_validate_page_SOURCES = cli/report_xsl.h
cli_validate_page_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_builddir)/cli
cli_validate_page_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(XSLT_CFLAGS)
cli_validate_page_LDADD = $(XML_LIBS) $(XSLT_LIBS)

# What `config import pacemaker` reads the file with, where Pacemaker's library is one that lets it.
if PE_STATUS
pkglibexec_PROGRAMS += cli/import/cib
cli_import_cib_SOURCES = cli/import/cib.c cli/import/cib.h cli/import/cib_constraints.c cli/import/cib_resources.c
cli_import_cib_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(GLIB_CFLAGS) $(PE_STATUS_CFLAGS)
cli_import_cib_LDADD = libdomain.a libcommon.a $(JSON_LIBS) $(PE_STATUS_LIBS) -lbz2 $(GLIB_LIBS) $(XML_LIBS)
clusterctl_CPPFLAGS += -DCLUSTERD_CIB_PROGRAM='"$(pkglibexecdir)/cib"'
endif

# Documents that are part of the program, so that it has them wherever it runs: xml/NAME.rng as NAME_rng.
BUILT_SOURCES += cli/configuration_rng.h cli/report_xsl.h
CLEANFILES += cli/configuration_rng.h cli/report_xsl.h
EMBED = $(MKDIR_P) cli && { echo "static const unsigned char $$(basename $@ .h)[] = {"; \
	od -An -v -tx1 $< | sed 's/ \(..\)/0x\1,/g'; echo '};'; } >$@.tmp && mv $@.tmp $@
cli/configuration_rng.h: $(top_srcdir)/xml/configuration.rng
	$(AM_V_GEN)$(EMBED)
cli/report_xsl.h: $(top_srcdir)/xml/report.xsl
	$(AM_V_GEN)$(EMBED)
cli/config/libcli_a-schema.$(OBJEXT): cli/configuration_rng.h
cli/validate/page-page.$(OBJEXT): cli/report_xsl.h
dist_man_MANS += cli/clusterctl.8
bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = cli/completion/clusterctl
