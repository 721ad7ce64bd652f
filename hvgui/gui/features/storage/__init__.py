"""Storage: SANs, LUNs, Cluster Shared Volumes, the disks of VMs, and virtual hard disk files."""
