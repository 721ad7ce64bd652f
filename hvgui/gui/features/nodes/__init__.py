"""Nodes: adding, draining, maintenance, upgrades, GPUs and random failures."""
