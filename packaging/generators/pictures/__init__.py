"""The scenes for the pictures of the guide, and the files that they are saved in.

Begin with `scene.py`, which operates the window. `../take_guide_pictures.py` plays all scenes, and `png.py` saves them.
"""
