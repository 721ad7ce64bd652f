"""Rules for the networks between nodes (`connectivity.py`), and for those of VMs (`switches.py`)."""
