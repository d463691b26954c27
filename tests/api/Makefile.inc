TESTS += tests/api/redfish tests/api/server
EXTRA_DIST += tests/api/latency tests/api/redfish tests/api/served.py tests/api/server tests/api/validate
