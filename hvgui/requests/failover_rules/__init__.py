"""The rules by which a cluster restarts failed VMs. The engine follows them, and the verdicts predict with them.

Begin with `placement.py`, which picks a node for a VM. `preemption.py` saves other VMs to make room, and `n_minus_1.py`
works out what the loss of nodes does without simulating it.
"""
