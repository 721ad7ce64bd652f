"""The moves that a cluster makes by itself: drains, failback, protected networks and storage affinity.

Begin with `drain.py`, whose table says what becomes of each kind of VM. `failback.py` moves VMs back afterward.
"""
