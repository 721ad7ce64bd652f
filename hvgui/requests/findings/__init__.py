"""The findings of Health that the lab doesn't simulate, and the warnings that requests get from them.

Begin with `join.py`, which matches what a request does with what a finding endangers. The other files make the findings
on one subject each.
"""
