"""The texts and icons for the states and settings of objects, by subject.

`states.py` has the names and icons of all enums. `vms.py`, `nodes.py` and `storage.py` describe single objects.
"""
