"""Carries out requests on virtual machines: create, import, start and stop, settings and snapshots."""
