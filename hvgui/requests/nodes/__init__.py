"""Requests on nodes: drain, evict, add, shut down and update them, and simulate their failures."""
