check_PROGRAMS += tests/replica/test_delta
tests_replica_test_delta_SOURCES = tests/replica/test_delta.c
tests_replica_test_delta_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_replica_test_delta_LDADD = libreplica.a libcommon.a $(CMOCKA_LIBS) $(XXHASH_LIBS) $(ZSTD_LIBS)

check_PROGRAMS += tests/replica/test_capture
tests_replica_test_capture_SOURCES = tests/replica/test_capture.c tests/replica/machine.c tests/replica/machine.h
tests_replica_test_capture_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(VIRT_CFLAGS)
tests_replica_test_capture_LDADD = libreplica.a libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)

check_PROGRAMS += tests/replica/test_message
tests_replica_test_message_SOURCES = tests/replica/test_message.c
tests_replica_test_message_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_replica_test_message_LDADD = libreplica.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS)

check_PROGRAMS += tests/replica/test_wire
tests_replica_test_wire_SOURCES = tests/replica/test_wire.c tests/replica/line_kit.c tests/replica/line_kit.h
tests_replica_test_wire_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) -pthread
tests_replica_test_wire_LDADD = libreplica.a libpki.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(GNUTLS_LIBS)

check_PROGRAMS += tests/replica/test_schedule
tests_replica_test_schedule_SOURCES = tests/replica/test_schedule.c
tests_replica_test_schedule_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_replica_test_schedule_LDADD = libreplica.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/replica/test_month
tests_replica_test_month_SOURCES = tests/replica/test_month.c
tests_replica_test_month_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_replica_test_month_LDADD = libreplica.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/replica/test_line
tests_replica_test_line_SOURCES = tests/replica/test_line.c tests/replica/line_kit.c tests/replica/line_kit.h
tests_replica_test_line_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) -pthread
tests_replica_test_line_LDFLAGS = -Wl,--wrap=nanosleep
tests_replica_test_line_LDADD = libreplica.a libagents.a libdomain.a libpki.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)

store_test_libs = libreplica.a libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)

check_PROGRAMS += tests/replica/test_cipher
tests_replica_test_cipher_SOURCES = tests/replica/test_cipher.c
tests_replica_test_cipher_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_replica_test_cipher_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_store
tests_replica_test_store_SOURCES = tests/replica/test_store.c tests/replica/model.c tests/replica/model.h
tests_replica_test_store_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_replica_test_store_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_store_xml
tests_replica_test_store_xml_SOURCES = tests/replica/test_store_xml.c
tests_replica_test_store_xml_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_replica_test_store_xml_LDADD = $(store_test_libs)

fake_storage_sources = tests/replica/fake_storage.c tests/replica/fake_storage.h tests/replica/model.c tests/replica/model.h

check_PROGRAMS += tests/replica/test_store_devices
tests_replica_test_store_devices_SOURCES = tests/replica/test_store_devices.c $(fake_storage_sources)
tests_replica_test_store_devices_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_replica_test_store_devices_LDFLAGS = -Wl,--wrap=target_find_driver_for_disk
tests_replica_test_store_devices_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_store_killed
tests_replica_test_store_killed_SOURCES = tests/replica/test_store_killed.c $(fake_storage_sources)
tests_replica_test_store_killed_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(NBD_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_replica_test_store_killed_LDFLAGS = -Wl,--wrap=rename,--wrap=unlink,--wrap=nbd_pwrite,--wrap=nbd_flush,--wrap=program_run,--wrap=target_find_driver_for_disk
tests_replica_test_store_killed_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_prove
tests_replica_test_prove_SOURCES = tests/replica/test_prove.c tests/replica/model.c tests/replica/model.h
tests_replica_test_prove_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_replica_test_prove_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_address
tests_replica_test_address_SOURCES = tests/replica/test_address.c
tests_replica_test_address_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_replica_test_address_LDADD = $(store_test_libs)

check_PROGRAMS += tests/replica/test_adapt
tests_replica_test_adapt_SOURCES = tests/replica/test_adapt.c
tests_replica_test_adapt_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_replica_test_adapt_LDADD = libreplica.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(XML_LIBS) $(GNUTLS_LIBS)

check_PROGRAMS += tests/replica/test_cycle
tests_replica_test_cycle_SOURCES = tests/replica/test_cycle.c tests/replica/machine.c tests/replica/machine.h
tests_replica_test_cycle_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(VIRT_CFLAGS)
tests_replica_test_cycle_LDADD = libreplica.a libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)

check_PROGRAMS += tests/replica/test_tasks
tests_replica_test_tasks_SOURCES = tests/replica/test_tasks.c
tests_replica_test_tasks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_replica_test_tasks_LDADD = libreplica.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/replica/test_backup
tests_replica_test_backup_SOURCES = tests/replica/test_backup.c tests/replica/machine.c tests/replica/machine.h
tests_replica_test_backup_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(VIRT_CFLAGS) $(XML_CFLAGS)
tests_replica_test_backup_LDFLAGS = -Wl,--wrap=cycle_run,--wrap=lock_take,--wrap=pending_lock,--wrap=pending_write
tests_replica_test_backup_LDADD = libbackup.a libreplica.a libagents.a libdomain.a libjson.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)
