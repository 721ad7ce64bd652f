"""Cluster validation. `running` lists and runs the tests, and there is one file for each category."""
