"""Observes the public surface of the programs under test. Each area has a module with a `collect` function."""
