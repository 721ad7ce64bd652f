"""Merges a reading into the inventory that is known, so that what it has not read stays. Begin with `merge.py`."""
