"""Sets up a checkout on a machine that has only Python. Used by bootstrap.py. Standard library only."""
