"""An open lab: runs the simulation on its own thread, and goes to other moments of its history.

Begin with `session.py`, which the window and the command line use. It posts messages to `engine_loop.py`, which lists
its parts, runs the simulation and reports to the window through `outbox.py`. `undo.py` restores other moments.
`questions.py` sends long calculations to other processes, where `worker_calls.py` receives them. `cluster_session.py`
is what a lab has in common with a followed cluster (a real one that hvgui keeps reading).
"""
