"""Takes the readings of a running cluster with PowerShell.

Begin with `source.py`, which owns the script's process and the thread. `rounds.py` decides what to ask and when,
`protocol.py` has the format of questions and answers, and `assembler.py` makes light readings of the answers.
`configuration_reader.py` runs the collector for full readings.

The script, Watch-HvguiCluster.ps1, stays running. It gets a *question* on each line of its input, which names a
computer and a `Part`: a group of WMI queries. It writes each *answer* as one line, in any order.
"""
