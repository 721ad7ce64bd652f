"""Carries out requests on the adapters of VMs, virtual switches, cluster networks and their links.

Begin with `cluster_networks.py`, which cuts and restores links. The other modules only change records.
"""
