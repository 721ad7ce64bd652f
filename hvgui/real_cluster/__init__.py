"""A running cluster: reading it, following it, and the few steps that change it.

- `powershell` reads a real cluster, and `practice` simulates one. Both deliver the same readings.
- `following` turns readings into what the window shows. Begin with `following/session.py`.
- `steps` is the only package that changes a cluster. `checking` tests a connection.
"""
