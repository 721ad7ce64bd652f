"""Verdicts on a cluster: its state, what a failure would do, and how much room is left.

Begin with `assessment.py`, which gathers the `*_statements.py`. `failures.py` judges a failure, and `vm_room.py` counts
the VMs that still fit.
"""
