"""What Windows would log on the nodes of a simulation.

Begin with `writer.py`. It passes each instant to `cluster_service.py`, `servers.py` and `vms.py`, which write into
`node_logs.py`.
"""
