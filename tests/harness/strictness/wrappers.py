"""Finds the Python wrappers of objects that Qt may delete without telling PySide."""

import shiboken6
from PySide6.QtGui import QStandardItem
from PySide6.QtWidgets import QSpacerItem, QWidgetItem

_UNNOTICED = (QWidgetItem, QSpacerItem, QStandardItem)


def wrapped_items() -> list[object]:
    """Return the wrappers of items that Qt has created for a layout or a combo box."""
    wrappers = shiboken6.getAllValidWrappers()
    return [one for one in wrappers if type(one) in _UNNOTICED and not shiboken6.createdByPython(one)]
