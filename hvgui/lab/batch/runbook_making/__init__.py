"""The stages between a lab and its runbook: read the history, replay it, time the steps, and assemble them.

A *runbook* is a PowerShell script, with a document, that repeats on the real cluster what was rehearsed in a lab.

Begin with `replay.py`, which turns the requests from `history.py` into steps. `dependencies.py`, `interruptions.py` and
`timing.py` add to each step, and `assembling.py` makes the runbook. `real_nodes.py` and `disconnected_clones.py` track
where the real cluster will differ from the lab.
"""
