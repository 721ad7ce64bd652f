"""The simple values that records are made of.

Begin with `ids.py` and `units.py`, which also formats sizes and times. `portable_math.py` gives the same results on
every system.
"""
