"""Inventories of real clusters: collecting, reading, comparing, anonymizing and writing them.

Begin with `reading.py`, which makes a cluster of an inventory with the readers in `sections`. `collector.py` runs the
script that writes one, `writing.py` writes one from a lab, and `anonymizing.py` replaces its names.
"""
