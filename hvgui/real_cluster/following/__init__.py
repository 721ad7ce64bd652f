"""A followed cluster: turns its readings into what the window and the commands show.

Begin with `follower.py`, which turns each reading into the cluster's state, tasks and events. `session.py` joins the
parts around it: `live_cluster.py` feeds it and records, `window_feed.py` sends frames, `past.py` shows earlier moments.

A light reading is *completed* once `last_known_values.py` has filled in the last known states of whatever didn't
answer. *Work* is Hyper-V's jobs and the drains of nodes. A *happening* is an observed change, or the outcome of work.
"""
