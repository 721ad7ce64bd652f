"""The practice cluster: a simulation that is only seen through readings.

`practice.py` is its source of readings, `practice_setup.py` says what it consists of, `practice_cluster.py` turns the
simulation into readings, and `practice_program.py` makes things happen on it.
"""
