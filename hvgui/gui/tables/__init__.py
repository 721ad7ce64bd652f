"""Sortable tables of VMs, nodes, storage and networks, and the model of the tree.

Begin with `table_model.py`, where a `TableKind` lists its `Column`s as data. `table_view.py` shows any such model, and
`record_table.py` keeps one current with the cluster. The `*_columns.py` files define the tables themselves, and
`cells.py` paints the cells of tables and of the tree (`tree_model.py`).
"""
