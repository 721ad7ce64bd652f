"""Tables of virtual machines: exports of RVTools and any other list, and the cluster that would hold them.

`opening` finds out what a file or a folder is, `rvtools` and `any_table` (with `columns` and `hosts`) read a
`MachineList` from it, `sizing` places its VMs on nodes and simulates the failure of each node, and `sized_lab` makes a
cluster of the result.
"""
