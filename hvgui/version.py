"""The version of hvgui. It has a file of its own, because the package itself leads to the top layers."""

__version__ = "0.17.0"
