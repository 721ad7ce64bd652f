"""What all requests are built from.

Begin with `request.py`, the base classes, and `problems.py`, the result of a check. `powershell.py` writes commands,
and `guesses.py` keeps an assumed value from refusing.
"""
