"""Runbooks: PowerShell scripts that repeat the steps of a rehearsal on the real cluster.

Begin with `plan.py`, which has a runbook as data. `steps.py` turns requests into steps, and `script.py` writes them as
a script. The guards around each step are registered in the tables of `guard_tables.py`, by the `*_guards.py` modules.
`clipboard_script.py` writes the same steps as the block that is copied. `transcript.py` reads what the script has
logged.
"""
