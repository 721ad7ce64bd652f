"""Carries out requests on virtual disks, partitions in guests, Cluster Shared Volumes, SANs and LUNs.

Begin with `disks.py`, which adds a disk to a running VM. Cluster Shared Volumes are in `shared_volumes.py`. What
storage does by itself over time is in `engine/storage`.
"""
