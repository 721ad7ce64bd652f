"""Create lab: one page with the choices at the left, and the lab that they give at the right.

Begin with `dialog.py`. `form.py` turns the sections (`section.py`) into a plan, which `cards.py` and `wiring.py` draw.
"""
