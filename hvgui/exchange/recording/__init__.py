"""The readings of a followed cluster, and the bounded file that records them.

Begin with `live_readings.py`, which defines readings. `recorder.py` writes a recording and `recording.py` reads one.
`rows.py` has the layout of the file, and `condensing.py` keeps it small.
"""
