"""Turns requests and maintenance plans into steps. Begin with `request_steps.py`."""
