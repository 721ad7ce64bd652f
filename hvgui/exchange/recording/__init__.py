"""The readings of a followed cluster, and the bounded file that records them.

Begin with `readings.py`, which says what a reading is. `recorder.py` writes a recording and `recording.py` reads one.
`rows.py` has the layout of the file, and `condensing.py` keeps it small.
"""
