"""The result of a health check (`report.py`), and the request that accepts a risk (`risks.py`).

`hvgui.lab.health` does the check.
"""
