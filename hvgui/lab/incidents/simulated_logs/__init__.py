"""What Windows would log on the nodes of a simulation. Begin with `writer.py`."""
