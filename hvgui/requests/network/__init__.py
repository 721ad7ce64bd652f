"""Requests on networks: the adapters of VMs, virtual switches, cluster networks and their links."""
