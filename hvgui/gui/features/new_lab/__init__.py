"""Ways to create a lab.

`create_lab/` builds one from the user's choices, `import_cluster.py` reads a real cluster, and `import_table.py` plans
a cluster for a table of VMs.
"""
