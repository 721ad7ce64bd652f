"""Records where a lab differs from its real cluster: facts that weren't read, and faults that it can't simulate.

`gap_search.py` finds the facts that weren't read ("gaps"), and `faults.py` the faults. Both work on the `ImportedParts`
of `parts.py`.
"""
