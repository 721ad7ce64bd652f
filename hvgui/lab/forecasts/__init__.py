"""Forecasts: tries a request on copies of the simulation, to tell what it would do.

A forecast begins in `start_forecast.py`. It waits for a process in `forecast_pool.py`, and is run by `forecast.py`,
which hands drains to `drains.py` and several requests to `combined.py`. `summary.py` and `forecast_text.py` turn the
runs into the answer. `cluster_wide.py` adds failures, rolling maintenance and shutdowns, `vms.py` memory and
checkpoints, and `consequences.py` what becomes worse. `preview.py` is one run with its time series, for graphs.
Both take their ranges from `further_runs.py`.

`milestones.py`, `job_ends.py` and `recovery.py` forecast work that is already in progress.
"""
