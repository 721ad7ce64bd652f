"""The panes of an open lab: the tree, the selected object, and tasks and events.

Begin with `lab_panes.py`, which arranges `tree_pane.py`, `object_pane.py` and `activity_pane.py`, and connects them.
"""
