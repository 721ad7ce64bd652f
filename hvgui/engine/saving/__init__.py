"""Saves simulations and loads them, also those of older versions of hvgui.

Begin with `snapshot` and `restore` in `saved_world.py`. `loading.py` checks that what was read is consistent.
"""
