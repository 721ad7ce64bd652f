"""Work without a window: rehearsals, runbooks, load balancing, verification and comparisons with measurements.

Begin with `rehearsal.py`, which runs a scenario. `unattended.py` makes requests in a saved lab, `runbook.py` turns a
lab's history into a runbook, and `verification.py` replays a lab to check it. `measurement_table.py` reads the
files of measurements with which the model is compared.
"""
