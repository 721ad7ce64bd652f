"""Watches a patch night, whoever drains and resumes its nodes. Nothing here changes a cluster.

Begin with `watch.py`, which takes each poll to the other parts and records what they find. `turns.py` advances each
node, and `checklist.py` says whether it may restart and return.
"""
