"""The tour of Hyper-V in the two-node test lab.

Begin with `topics.py`, which lists its steps. `strip.py` shows them, and `preparation.py` meets their `needs.py`.
"""
