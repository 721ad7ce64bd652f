"""Runbooks: PowerShell scripts that repeat the steps of a rehearsal on the real cluster.

Begin with `core/plan.py`, which has a runbook as data. `steps` turns requests into steps, and `script.py` writes them
as a script. The modules of `guards` register what is checked around each step. `clipboard_script.py` writes the same
steps as the block that is copied. `transcript.py` reads what the script has logged.
"""
