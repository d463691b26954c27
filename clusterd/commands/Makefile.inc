# The table of commands, shared by clusterctl and the daemon.
noinst_LIBRARIES += libcommands.a
libcommands_a_SOURCES = \
	clusterd/commands/commands.c clusterd/commands/commands.h \
	clusterd/commands/owner.h \
	clusterd/commands/table.c clusterd/commands/table.h \
	clusterd/commands/table_monitoring.c \
	clusterd/commands/table_node.c \
	clusterd/commands/table_replica.c \
	clusterd/commands/table_requests.c \
	clusterd/commands/table_role.c \
	clusterd/commands/table_token.c \
	clusterd/commands/table_setup.c \
	clusterd/commands/table_status.c \
	clusterd/commands/table_storage.c \
	clusterd/commands/table_vm.c
