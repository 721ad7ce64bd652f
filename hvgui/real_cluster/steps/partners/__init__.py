"""Keeps a step from stopping the last of the VMs that stand in for each other. Begin with `live_partners.py`."""
