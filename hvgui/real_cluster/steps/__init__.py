"""Carries out a few kinds of steps on a followed cluster, once the user has allowed that.

Begin with `gate.py`, through which every step passes. `allowed.py` says what may be sent, `proposal.py` prepares the
confirmation, `step_process.py` runs the script, and `journal.py` and `settling.py` record and judge the result.
"""
