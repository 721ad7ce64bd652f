"""Errors about labs for people: one sentence that names the file and says what is wrong."""

from __future__ import annotations


class LabError(Exception):
    """An error about a lab or its file, with a message for the user."""


class DamagedLabError(LabError):
    """The lab file is damaged, but parts of it may be recovered."""


class NewerLabError(LabError):
    """The file was made by a newer version of hvgui."""


class ForeignFileError(LabError):
    """The file isn't a lab."""


class JourneyCancelledError(LabError):
    """Going to another moment of the lab was canceled."""
