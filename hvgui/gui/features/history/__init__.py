"""The lab's history: undo and redo, the timeline, branches, tasks and events.

`undo_commands.py` has the commands, `timeline.py` the strip below the pages, and `branch_dialogs.py` the branches.
`task_list.py` and `event_log.py` are the lists of tasks and events. `incidents/` is the tab What happened.
"""
