"""The test runner behind scripts/suites.py. docs/contribute/testing.md describes its behaviour."""
