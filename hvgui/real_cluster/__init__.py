"""A running cluster: reading it, following it, and the few steps that change it.

- `powershell` reads a real cluster, and `practice` simulates one. Both deliver the same readings.
- `following` turns readings into what the window shows. Begin with `following/session.py`.
- `steps` is the only package that changes a cluster. `checking` tests a connection.

A *light reading* (a "poll" to users) has the states, loads and jobs, and comes every few seconds. A *full reading* is
an inventory from the collector script, which has the settings too. It takes minutes, so it comes about hourly.
"""
