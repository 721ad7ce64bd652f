"""Carries out requests on nodes: drain, evict, add, shut down, update, and simulated failures."""
