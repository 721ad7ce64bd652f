"""Made-up clusters as the collector would describe them, for the sample "Inherited cluster" and for tests.

Everything here follows `resources/collector/FORMAT.md` and imports nothing of hvgui, so that it can't share a mistake
with the reader.

Begin with `cluster.py`, which describes such a cluster, and `sections.py`, which turns it into an inventory.
"""
