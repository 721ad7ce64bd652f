"""The checkpoints (snapshots) of a VM: their tree, their commands, and the chain of disk files.

Begin with `tab.py`, which shows `tree.py` and `disk_chain.py`. `dialogs.py` joins the `forms.py` and `jobs.py` that
take, apply and delete a checkpoint.
"""
