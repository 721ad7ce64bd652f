"""The one dialog for everything that can fail, and the command that restores it.

`modes.py` lists what can fail. The rest is a job like the others: `form`, `job`, `answer`, `graphs` and `dialog`.
"""
