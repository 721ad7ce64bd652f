"""The tests of hvgui. Their folders mirror its packages, and `harness` has what they share."""
