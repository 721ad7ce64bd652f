"""Lab files: reading, writing, repairing and updating them. A lab file is an SQLite database.

Begin with `schema.py`, which describes the format. `opening.py` creates and resumes a lab. `autosave.py` decides what
is saved and when, `lab_file.py` is the one writer, and `reading.py` restores a moment. `branches.py` and `moments.py`
serve undo, and `metric_chunks.py` and `metric_history.py` the graphs. `upgrade.py` converts older files, and
`salvage.py` recovers damaged ones. `appending.py` saves a lab that a program has opened. `recalculation.py` and
`older_commands.py` replay what another version has simulated.

Terms:
- A *command* is an accepted request with its time. The *journal* is the list of all commands.
- A *saved state* is the whole simulation as bytes. Its table is called `checkpoint`, which has nothing to do with the
  checkpoints of VMs. Any other time is reached by replaying commands from the saved state before it.
- A *stored moment* is the state just before or after a command, kept so that undo needs no replay.
- A *branch* is one version of the history. Its *line* also includes what it shares with its ancestors.
- *Older* states and commands come from another version of the engine, whose replay may give other results.
"""
