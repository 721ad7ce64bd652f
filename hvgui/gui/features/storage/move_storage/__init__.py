"""Move storage and Move VMs off: two forms for the same job.

Begin with `dialog.py`. It connects `form.py` or `move_off.py` with `job.py`.
"""
