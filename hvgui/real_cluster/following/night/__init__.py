"""Watches a patch night, whoever drains and resumes its nodes. Nothing here changes a cluster.

Begin with `watch.py`, which takes each poll to the other parts and records what they find. `turns.py` advances each
node. `restart_checklist.py` and `return_checklist.py` say whether it may restart and return.
"""
