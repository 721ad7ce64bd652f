"""How an object looks: its state, its icon and its rating.

Views only ask `look_of` in `any_object.py`, which returns a `look.Look`. `memory_shortage.py` adds what only the
measurements tell. The other files are private, so that no view can make up a look of its own.
"""
