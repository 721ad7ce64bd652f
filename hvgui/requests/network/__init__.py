"""Requests on networks.

`adapters.py` has the adapters of VMs, and `switches.py` the virtual switches. `cluster_networks.py` has the cluster's
networks with their links and failures.
"""
