"""The storage of a running cluster: disk access, growing files, redirected access and failures.

Begin with `io.py`, the guests' disk traffic, and `lost_access.py`, which pauses VMs without their disks. The owners of
Cluster Shared Volumes are in `coordinators.py`, and Storage Spaces Direct is in `pool.py` and `pool_repair.py`.
"""
