"""Storage Spaces Direct: the page of the pool, its commands and its dialogs.

Begin with `tab.py`, the page. `drives_dialog.py` adds and replaces drives, and `dialogs.py` creates a volume.
"""
