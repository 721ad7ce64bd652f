"""Files in and out: everything that hvgui reads or writes, apart from the lab file itself.

`recognition.py` tells what kind of file a user has given, and so is a good place to begin.

- `inventory`: the collector's description of a real cluster. `recording`: what was seen while following one.
- `tables`: lists of VMs such as RVTools exports. `building`: samples and new clusters.
- `imports`, `export` and `vhd`: single VMs and their disk files.
- `runbook` and `reports`: PowerShell scripts and HTML pages.
- `files`: safe reading and writing, which all of them use.
"""
