"""The data of a cluster: nodes, virtual machines, storage, networks, platforms, tasks, events, units and IDs.

The layers, from the bottom up: `values` (units and IDs), `releases` (what each Windows Server supports), `records`,
`cluster` (all records of one cluster) and `results`, `labels` (their names for users), and `rules` (such as quorum).
Nothing here advances time. Begin with `cluster.py`.

Records omit default values from files and messages (`omit_defaults`), which shrinks a saved state of 8,000 VMs to a
third. Defaults are therefore part of every saved file: a new field may have any default, but an existing default must
never change. No record can be part of a cycle, so the garbage collector can skip them (`gc=False`). With 8,000 VMs,
that avoids pauses of 50 ms.
"""
