"""Accounts for what a lab lacks of its real cluster: facts that weren't read, and bad states that it can't have.

`gap_search.py` finds the first and `faults.py` the second. Both work on the `ImportedParts` of `parts.py`.
"""
