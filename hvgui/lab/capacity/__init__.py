"""Capacity: how many more VMs fit, until when each resource lasts, and what to buy.

Begin with `report.py`, which makes the page from what `resources.py` finds. `options.py` tries purchases on copies of
the lab, with the requests from `changes.py`. `right_sizing.py` finds oversized VMs.
"""
