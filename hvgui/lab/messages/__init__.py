"""The data that an open lab sends to the window, and its errors.

Begin with `frames.py`, which has the frames, receipts and forecasts. `errors.py` has the exceptions and refusals.
`measured_work.py` and `local_time.py` are only for a followed cluster.
"""
