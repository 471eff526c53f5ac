"""The test runner behind scripts/suites.py. docs/testing.md describes its behaviour."""
