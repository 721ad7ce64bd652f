"""What-if analyses: tries failures and more load on copies of the simulation.

Begin with `analysis.py`, which chooses the cases and writes the conclusion. `trial.py` runs one case, and
`trial_verdicts.py` judges it. `background.py` runs an analysis for the window, and `failure_preview.py` serves the
dialog that simulates a failure.
"""
