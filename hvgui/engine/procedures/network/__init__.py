"""Carries out requests on the adapters of VMs, virtual switches, cluster networks and their links."""
