"""What if: the part of Health that simulates all failures of one kind, and shows the worst.

Begin with `panel.py`. `cases.py` lists the failures, `run.py` simulates them, `answer.py` words the result, and
`figures.py` counts it.
"""
