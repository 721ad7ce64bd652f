"""Exports a VM to a folder: its configuration, virtual hard disks, snapshots and saved memory.

`configuration` writes the XML, and `exported_vm` hvgui's own part of it. `content` generates the data on a disk.
`plan` determines what will be written and its size. `writing` writes it into a `draft` under a temporary name, so an
interrupted export leaves nothing behind. Every byte is derived from the VM and its lab, so an export is identical on
every computer.
"""
