"""Checks generated PowerShell, and runs it against mocks of Windows. Begin with `mock_cluster.py`."""
