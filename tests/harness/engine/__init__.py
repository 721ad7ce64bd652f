"""Builders and drivers of running simulations. Begin with `engine_world.py`."""
