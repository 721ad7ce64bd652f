"""Carries out requests on nodes: drain, evict, add, shut down, update, and simulated failures.

Begin with `pause_and_drain.py`. `maintenance.py` takes one node after the other through a patch night, and
`failures.py` crashes nodes.
"""
