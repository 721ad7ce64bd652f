"""Facts as data: `profiles.py` on the releases of Windows Server, and `processors.py` on server processors."""
