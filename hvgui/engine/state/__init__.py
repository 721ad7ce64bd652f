"""The state of a simulation: the cluster, tables for all VMs, planned events, and what is in progress.

Begin with `world.py`, which holds all of it. `agenda.py` and `flows.py` say what happens next, and `record_updates.py`
changes VMs and tasks so that records and tables agree.
"""
