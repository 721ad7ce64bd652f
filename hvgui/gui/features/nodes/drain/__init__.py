"""The Drain dialog. It also stops or shuts down a node, which begins with a drain, and moves drained VMs back.

Begin with `dialog.py`, which connects `form.py`, `job.py` and `answer.py`.
"""
