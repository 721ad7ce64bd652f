"""The practice cluster: a simulation that is only seen through readings.

`practice.py` is its source of readings, `definition.py` says what it consists of, `simulated_cluster.py` turns the
simulation into readings, and `scripted_activity.py` makes things happen on it.
"""
