"""Requests on virtual machines: create, import, start and stop them, change their settings, take snapshots."""
