"""The disks of a VM: adding and removing them, and the guest's Disk Management."""
