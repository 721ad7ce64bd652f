"""Exports a VM to a folder: its configuration, virtual hard disks, snapshots and saved memory.

`configuration` writes the XML, including hvgui's own part of it. `plan` determines the files, their sizes and the data
on the disks. `writing` writes them under a temporary name, so an interrupted export leaves nothing behind. Every byte
is derived from the VM and its lab, so an export is identical on every computer.
"""
