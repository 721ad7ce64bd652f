"""The data of a cluster: nodes, virtual machines, storage, networks, platforms, tasks, events, units and IDs. It has no
behavior of its own.

Records omit default values from files and messages (`omit_defaults`), which shrinks a checkpoint of 8,000 VMs to a
third. Defaults are therefore part of every saved file: a new field may have any default, but an existing default must
never change. No record can be part of a cycle, so the garbage collector can skip them (`gc=False`). With 8,000 VMs,
that avoids pauses of 50 ms.
"""
