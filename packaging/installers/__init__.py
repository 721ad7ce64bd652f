"""Builds the frozen program and its installation packages. Used by build.py. Standard library only.

Begin with `commands.py` and `targets.py`. `freezing.py` builds the program, and each package has a file, such as
`deb.py`.
"""
