"""The space on volumes and the memory of nodes, for all pages and dialogs: bars, and a chooser.

`space_bar.py` draws what takes one volume, from `space_parts.py`. `room_picture.py` draws what a job fits where, from
`room.py`. Dialogs select a volume with `volume_chooser.py`.
"""
