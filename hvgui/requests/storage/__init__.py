"""Requests on storage.

Begin with `disks.py`, the virtual disks of a VM. Cluster Shared Volumes (CSV) are in `shared_volumes.py`, Storage
Spaces Direct in `pool.py`, and SANs with their LUNs and paths in `sans.py`.
"""
