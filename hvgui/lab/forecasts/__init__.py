"""Forecasts: tries a request on copies of the simulation, to tell what it would do.

A forecast begins in `start_forecast.py`. It waits for a process in `forecast_pool.py`, is calculated by `forecast.py`,
and is put into words by `forecast_text.py`. `nodes.py` adds drains and failures, `vms.py` memory and checkpoints, and
`consequences.py` what becomes worse. `preview.py` is one run with its time series, for the graphs of dialogs.
"""
