"""Commands as data: their menus, objects, and whether they are available.

Begin with `command.py`, which defines a `Command`, and `context.py`, which is what a running command gets.
`lazy_dialogs.py` and `request_commands.py` build the usual kinds of commands. `availability.py` says whether one can
run, and `planning.py` checks its requests. The commands themselves are defined by their features.
"""
