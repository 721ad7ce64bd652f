"""The pages of the Settings of nodes.

`../commands.py` lists them in their order. For a short one, begin with `place_pages.py`.
"""
