"""The pictures that the items of the row Afterward open. They draw `cluster/results/margin_pictures.py`.

Begin with `opener.py`, which connects the row, the pictures and a dialog's live graph.
"""
