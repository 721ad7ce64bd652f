"""Requests on nodes: drain, evict, add, shut down and update them, and simulate their failures.

Begin with `pause_and_drain.py`. A patch night and a rolling upgrade are in `maintenance.py`.
"""
