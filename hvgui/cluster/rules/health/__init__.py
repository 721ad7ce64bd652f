"""Every check of Health, each declared once: its facts, what it endangers, its test in Validate, and its faults.

Begin with `check.py`, which says what an entry has. Each other file has the entries of one subject, and `catalogue.py`
lists them all. Nothing here may ask what was read (`source_of`), because that follows from these entries.
"""
