"""A VM as a real folder: its configuration, its virtual hard disks, its snapshots, its saved memory.

`configuration` writes the XML, and `kept_machine` hvgui's own part of it. `content` generates the data on a disk.
`plan` determines what will be written and its size. `writing` writes it into a `draft` under a temporary name, so an
interrupted export leaves nothing behind. Every byte is derived from the VM and its lab, so an export is identical on
every computer.
"""
