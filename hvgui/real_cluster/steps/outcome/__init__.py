"""How a step that was sent has ended, and why it has failed. Begin with `settling.py`."""
