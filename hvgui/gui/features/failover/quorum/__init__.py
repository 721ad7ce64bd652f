"""Quorum: the votes as a diagram, the failures that each model survives, its settings, and heartbeats."""
