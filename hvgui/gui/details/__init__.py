"""The middle of the window: everything about the object that is selected in the tree.

Begin with `object_tabs.py`, which lists the tabs of each kind of object, and `pane.py`, which shows them.
`summary_tab.py` shows the `tiles.py` and `properties.py` of an object. `status_line.py` shows a `Status` (`status.py`),
which `current_status.py` selects while something is happening, and `idle_status.py` otherwise. Of a job, it shows
the job's own answer (`page_jobs.py`, `job_status.py`). `state_line.py` words the line below the object's name.
"""
