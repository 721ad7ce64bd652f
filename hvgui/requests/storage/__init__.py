"""Requests on storage: virtual disks, partitions in guests, Cluster Shared Volumes, SANs and LUNs."""
