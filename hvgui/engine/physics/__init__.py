"""The formulas of the simulation with their sources. They know nothing of a world, so each can be read alone.

Begin with `precopy.py`, the passes of a live migration, and `bandwidth.py`, which shares the links. `guest_load.py`
has the loads and processors, `balloon.py` Dynamic Memory, `storage.py` disks, and `clients.py` what users notice.
"""
