"""Storage: SANs, LUNs, Cluster Shared Volumes, the disks of VMs, and virtual hard disk files.

Begin with `commands.py`. The page of a Cluster Shared Volume is in `volume`, Storage Spaces Direct in `pool`, the disks
of VMs in `disks`, and storage migration in `move_storage`. `vhd_dialogs.py` edits real files on this computer.
"""
