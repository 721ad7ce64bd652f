"""Lab files: reading, writing, repairing and updating them.

Begin with `schema.py`, which describes the format. `opening.py` creates and resumes a lab. `autosave.py` decides what
is saved and when, `lab_file.py` is the one writer, and `reading.py` restores a moment. `branches.py` and `moments.py`
serve undo, and `metric_chunks.py` and `metric_history.py` the graphs. `upgrade.py` converts older files, and
`salvage.py` recovers damaged ones.
"""
