"""Reads and writes the sections of an inventory: nodes, networks, storage, pool, failover settings and VMs."""
