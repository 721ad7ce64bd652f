"""The one trial of a failure. What if, confirmations, Health, maintenance plans and replays are views of it.

Begin with `trial.py`. `rest.py` decides when a trial is over, and `verdicts.py` joins its result with the N-1 rule.
`crashes.py` chooses the nodes that the quick checks have time to try.
"""
