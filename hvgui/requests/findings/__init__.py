"""The findings of Health that the lab doesn't simulate, and the warnings that requests get from them.

Begin with `request_warnings.py`, which matches what a request does with what a finding endangers. `unknowns.py` does
the same for checks that couldn't run. Most other files make the findings on one subject each.
"""
