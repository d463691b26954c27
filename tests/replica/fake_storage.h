/*
 * fake_storage.h - a storage driver whose devices are files. Like logical volumes, they are larger than
 * requested and begin with old data. Link with --wrap=target_find_driver_for_disk.
 */
#ifndef TESTS_REPLICA_FAKE_STORAGE_H
#define TESTS_REPLICA_FAKE_STORAGE_H

#define FAKE_STORAGE "fake:" /* followed by the directory for the devices */

#endif
