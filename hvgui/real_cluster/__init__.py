"""A running cluster: reading it, following it, and the few steps that change it."""
