"""The conditions of the four central jobs: what is checked, what can't be known, and what hvgui can fix.

Each job has a table, such as `migration.py`. Begin with `condition.py`, which is one row. `checked.py` applies a table
to a request.
"""
