"""Reads and writes the sections of an inventory: nodes, networks, storage, pool, failover settings and VMs.

Each module has the reader of its sections, and the `_table` functions that write them. Begin with
`nodes_and_hosts.py` and `virtual_machines.py`. `../reading.py` calls the readers in order. In all of them, `root` is
the whole inventory, an `entry` is one of its objects, and `findings` collects what had to be assumed.
Checkpoints are read in `virtual_machines.py`, and sites and GPUs in `nodes_and_hosts.py`.
"""
