"""Tables of VMs, such as RVTools exports, and the sizing of a cluster that can host them.

`opening` finds out what a file or a folder is. `rvtools` and `any_table` read a `table.ListedInventory` from it.
`sizing` places its VMs on nodes and simulates the failure of each node. `sized_lab` makes a cluster of the result.
"""
