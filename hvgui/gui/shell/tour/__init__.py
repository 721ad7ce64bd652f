"""The tour of Hyper-V in the two-node test lab.

Begin with `chapters.py`, its script. `presenter.py` goes through it: `preparation.py` meets the `prerequisites.py` of a
step, and `stage.py` shows its subject. `bookmarks.py` leads back with the lab's undo. `panel.py` has the words and the
buttons, and `summary.py` the last page.
"""
