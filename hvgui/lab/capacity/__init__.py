"""Capacity: how many more VMs fit, until when each resource lasts, and what to buy.

Begin with `report.py`, which makes the page from what `resources.py` finds. `options.py` tries purchases on copies of
the lab, with the requests from `changes.py`. `right_sizing.py` finds oversized VMs.

Terms:
- A *resource* is something that can run out: memory, processors, the pool or a volume. Its *runway* is how long it
  lasts at its present growth.
- The *room* is how many more VMs fit if a node, two nodes or a site must still be able to fail.
- An *obstacle* is something other than capacity that keeps a VM from failing over, such as a local disk.
- A *wish* is an option that the user or hvgui asks to have tried, and a *row* is its result in the table of options.
"""
