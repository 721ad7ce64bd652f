"""Carries out a few kinds of steps on a followed cluster, once the user has allowed that.

Begin with `gate.py`, through which every step passes. `kinds/vm_rows.py` is the table of what may be done to a VM,
`confirmation` says when and prepares what the user sees, `step_process.py` runs the script, `journal.py` records the
result, and `outcome` judges it.

A *step* is one confirmed change, such as a live migration. Its *goal* is the state that it should lead to. It's *open*
until readings show how it has ended, which *settles* it. A script's report of success alone isn't trusted.
"""
