"""The space on volumes, for all pages and dialogs that store files: a bar, a chooser and real-time graphs.

Begin with `space_bar.py`, which draws the parts from `space_parts.py`. Dialogs select a volume with
`volume_chooser.py`, and show what a job does to it with `volume_effect.py`.
"""
