"""Whether a step may be sent, and what its confirmation shows. Begin with `allowed.py` and `proposal.py`."""
