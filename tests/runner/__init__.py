"""Runs the slow tests and records their results, for tests/lab/run, tests/agents/run, tests/long and tests/record."""
