"""Marks the tests of what is loaded. The copy that is checked under Wine has no lazy imports."""

import sys

import pytest

needs_lazy_imports = pytest.mark.skipif(not hasattr(sys, "lazy_modules"), reason="this Python has no lazy imports")
