"""Load balancing: rates how well a cluster is balanced, and finds live migrations that improve it.

Begin with `planner.py`, which makes a plan. It turns the cluster into tables (`population.py`), searches for better
owners (`search.py`, by the measure of `score.py`), and keeps N-1 capacity meanwhile (`spare_guard.py`).
"""
