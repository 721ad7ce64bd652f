"""Mocks of a running cluster, for following it and for carrying out steps."""
