"""The page of a volume or LUN: its verdict, its space, how the nodes reach it, and who keeps it busy.

Begin with `tab.py`, which arranges the pictures. `verdict.py` has the sentence above them.
"""
