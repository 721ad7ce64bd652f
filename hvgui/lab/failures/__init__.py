"""Simulates a failure on a copy of the lab. What if, Health, maintenance plans and replays all use this one trial.

Begin with `trial.py`. `steady_state.py` decides when a trial is over, and `verdicts.py` joins its result with the N-1
rule, which calculates without simulating whether the other nodes have room. `crashes.py` chooses the nodes that the
quick checks have time to try.
"""
