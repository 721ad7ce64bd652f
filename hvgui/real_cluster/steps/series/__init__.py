"""Steps that are confirmed together and sent one after the other. Begin with `sequence.py`."""
