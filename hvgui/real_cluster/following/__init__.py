"""A followed cluster: turns its readings into what the window and the commands show.

Begin with `follower.py`, which turns each reading into the cluster's state, tasks and events. `session.py` runs it on
a thread, between a source of readings, a recording and the window. `past.py` shows earlier moments.
"""
