"""Load balancing: rates how well a cluster is balanced, and finds live migrations that improve it.

Begin with `planner.py`, which makes a plan. It turns the cluster into tables (`population.py`, `reachability.py`),
searches for better owners (`search.py`, by the measure of `score.py`) while it keeps N-1 capacity (`spare_guard.py`),
and orders the migrations (`rounds.py`). `overload_relief.py` finds a single migration for an overloaded node.
"""
