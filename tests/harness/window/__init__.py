"""Drives the window as a user does. Begin with `newcomer.py` and `user_actions.py`."""
