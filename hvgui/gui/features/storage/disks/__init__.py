"""The disks of a VM: adding and removing them, and the guest's Disk Management.

Begin with `commands.py` and `tab.py`. The two jobs are `add_disk` and `expand_disk`.
"""
