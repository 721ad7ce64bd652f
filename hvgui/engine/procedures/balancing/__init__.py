"""Load balancing and power optimization of a running cluster. `engine.balancing` calculates their moves.

`load_balancing.py` recommends migrations for overloaded nodes, from the loads of `node_loads.py`, and
`power_optimization.py` builds on its samples. `auto_balancer.py` is the VM load balancing of Windows Server itself.
"""
