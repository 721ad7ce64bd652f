"""Sets up a checkout on a machine that has only Python. Used by bootstrap.py. Standard library only.

Begin with `commands.py`. `environment.py` installs the Python packages, and `system_packages.py` the libraries.
"""
