"""Cases and drivers for runbooks, which run against the mock cluster."""
