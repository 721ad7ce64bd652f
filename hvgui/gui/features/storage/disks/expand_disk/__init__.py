"""The Expand disk dialog. Begin with `dialog.py`, which connects `form.py` and `job.py`."""
