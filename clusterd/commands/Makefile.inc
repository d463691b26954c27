# The table of commands, shared by clusterctl and the daemon.
noinst_LIBRARIES += libcommands.a
libcommands_a_SOURCES = clusterd/commands/commands.c clusterd/commands/commands.h clusterd/commands/table.c
