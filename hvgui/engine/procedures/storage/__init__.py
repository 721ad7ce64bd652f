"""Carries out requests on virtual disks, partitions in guests, Cluster Shared Volumes, SANs and LUNs."""
