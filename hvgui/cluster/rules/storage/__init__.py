"""Rules for volumes, pools, drives and the files on them. Begin with `storage_access.py` and `volume_space.py`."""
