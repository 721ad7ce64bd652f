"""The errors of virtual hard disks."""


class VhdError(Exception):
    """Raised if a file isn't a valid virtual hard disk or an operation isn't possible. The message is one sentence."""


class StoppedError(Exception):
    """Raised if the user cancels the operation. Incomplete files are deleted."""
