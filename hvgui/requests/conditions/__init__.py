"""The conditions of the four central jobs: what is checked, what can't be known, and what hvgui can fix."""
