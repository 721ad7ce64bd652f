"""What an inventory says about the past: measured loads, live migrations, patch nights and incidents.

`measurements.py` reads samples and series, of which `loads.py` makes the loads of VMs. `past_migrations.py`,
`past_nights.py` and `incident_logs.py` each read one use of the event logs.
"""
