TESTS += tests/api/redfish tests/api/server tests/api/walk
EXTRA_DIST += tests/api/latency tests/api/redfish tests/api/served.py tests/api/server tests/api/validate tests/api/walk
