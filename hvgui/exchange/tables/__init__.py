"""Tables of VMs, such as RVTools exports, and the sizing of a cluster that can host them.

`opening` finds out what a file or a folder is. `rvtools` reads a `table.ListedInventory` from an export. For any other
file, `sheets` joins the lists that `generic_table` reads. Where they have to guess, they ask `questions`. `sizing`
places the VMs on the nodes of a `sizing_plan` and simulates the failure of each node. `sized_lab` makes a cluster of
the `sizing_result`.

Throughout the package, a `place` is an index from 0: that of a column in a row, or that of a VM in a list. The classes
named `Listed...` hold what a table says, as opposed to the records of a lab.
"""
