"""The page of a volume or LUN: its answer, its space, how the nodes reach it, and who keeps it busy.

Begin with `tab.py`, which arranges the pictures. `answer.py` has the sentence above them.
"""
