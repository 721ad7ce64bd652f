"""Tells incidents from Windows' events, and concludes no more than they allow. Begin with `account.py`."""
