"""Environment variables that give a program on a lab host a wrong wall clock."""

import glob

# Add FAKETIME=OFFSET.
FAKETIME = (f"LD_PRELOAD={glob.glob('/usr/lib/*/faketime/libfaketimeMT.so.1')[0]}", "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "NO_FAKE_STAT=1", "ASAN_OPTIONS=verify_asan_link_order=0")
# The offset is in /run/clock, and can change while the program runs.
FAKETIME_FROM_FILE = (*FAKETIME, "FAKETIME_TIMESTAMP_FILE=/run/clock", "FAKETIME_NO_CACHE=1")
