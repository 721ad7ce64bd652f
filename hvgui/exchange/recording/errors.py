"""The error of recordings."""


class RecordingError(Exception):
    """Raised if a recording can't be opened, continued or read. The message names the file, why, and what to do."""
